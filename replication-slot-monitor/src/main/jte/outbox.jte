@import org.outboxconnect.diagnosis.internal.sample.*
@import org.outboxconnect.diagnosis.internal.status.*
@import org.outboxconnect.diagnosis.internal.watch.OutboxMode
@import org.outboxconnect.storeadmin.internal.RelayStatus
@param ServerOutbox outbox
@param Overview page
!{OutboxSample sample = outbox.outbox().sample();}
!{RelayStatus relay = sample.status();}
!{var oldest = outbox.outbox().oldestUnpublished();}
!{Finding worst = page.worst(outbox);}
!{Level level = page.level(outbox);}
<article class="card outbox ${level.css()}${outbox.stale() ? " stale" : ""}">
  @template.header(outbox.name(), level, state = outbox.stale() ? "stale data" : worst == null || level == Level.UNKNOWN ? "" : Format.words(worst.kind()))
  <p class="quiet small">${outbox.server()}</p>
  <dl class="figures">
    @template.figure("Relay", value = sample.slots().isEmpty() ? "polling" : "CDC, slot " + String.join(", ", sample.slots()))
    @template.figure("Oldest event", value = (oldest == null || oldest.isZero() ? "" : "up to ") + Format.age(oldest))
    @if(relay != null && relay.pending() != null)
      @template.figure("Pending rows", value = relay.pending().rows() == null ? null : Human.count(relay.pending().rows()))
      @template.figure("Table size", value = relay.pending().tableBytes() == null ? null : Human.bytes(relay.pending().tableBytes()))
    @elseif(!sample.isOneTable() && sample.watch().mode() != OutboxMode.CDC)
      @template.figure("Waiting rows", value = sample.waiting().value().map(Format::rows).orElse(null))
    @endif
    @template.figure("Rows that stayed", value = sample.kept().map(Format::rows).orElse(null))
    @if(relay != null && relay.isPolling())
      @template.figure("Instances", value = relay.instances().isEmpty() ? "none" : String.join(", ", relay.instanceNames()))
    @endif
    @if(relay != null)
      @template.figure("Parked", value = (relay.parked().estimated() ? "about " : "") + Human.count(relay.parked().count()))
      @template.figure("Quarantined", value = Human.count(relay.quarantined()))
      @template.figure("Publish errors", value = Human.count(relay.errors().count()) + (relay.errors().age() == null ? "" : ", last " + Human.time(relay.errors().age()) + " ago"))
    @endif
    @template.figure("Live / dead tuples", value = sample.statistics().value().map(table -> Human.count(table.rows()) + " / " + Human.count(table.deadRows())).orElse(null))
  </dl>
</article>
