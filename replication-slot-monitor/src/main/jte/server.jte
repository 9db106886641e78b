@import org.outboxconnect.diagnosis.internal.sample.*
@import org.outboxconnect.diagnosis.internal.status.*
@param ServerStatus server
@param Overview page
!{Look look = server.look();}
!{Level level = page.level(server);}
<article class="card server ${level.css()}${page.isCurrent(server) ? "" : " stale"}">
  @template.header(server.server(), level, state = look != null ? "last polled " + Format.ago(look.at(), page.status.at()) : server.failure() == null ? "not polled yet" : "no successful poll")
  @if(server.failure() != null && level != Level.CRITICAL)
    <p>The last poll failed: ${server.failure().explanation()}</p>
  @endif
  @if(look != null)
    !{Surroundings around = look.sample().around();}
    <dl class="figures">
      @template.figure("Role", value = !look.sample().isPostgres() ? null : look.sample().isStandby() ? "standby" : "primary")
      @template.figure("PostgreSQL", value = look.sample().isPostgres() ? look.sample().version() / 10_000 + "." + look.sample().version() % 10_000 : null)
      @template.figure("WAL directory", value = around.walDirectory().value().map(wal -> Human.bytes(wal.bytes())).orElse(null))
      @template.figure("Last checkpoint", value = around.checkpoint().value().map(age -> Human.time(age) + " ago").orElse(null))
      @template.figure("Oldest transaction", value = around.writers().value().map(open -> open.oldest() == null ? "none" : Human.time(open.oldest().age())).orElse(null))
      @template.figure("Oldest prepared transaction", value = around.prepared().value().map(OpenTransactions::oldest).map(oldest -> Human.time(oldest.age())).orElse(null))
      @template.figure("Archiver", value = around.archiver().value().filter(Archiver::isFailing).isPresent() ? "failing" : null)
    </dl>
  @endif
  <ul class="notes small">
    @for(ProbeResult probe : look == null ? java.util.List.<ProbeResult>of() : ProbeResult.of(look))
      @if(Boolean.FALSE.equals(probe.success()) && probe.reading() instanceof Reading.Unknown<?> unknown)
        <li>Cannot read ${probe.probe().replace("consumers", "replication connections").replace('_', ' ')} (${Format.words(unknown.reason())})${unknown.detail().isEmpty() ? "" : ": " + unknown.detail()}</li>
      @endif
    @endfor
    @for(ServerStatus.Event event : server.events().subList(Math.max(0, server.events().size() - 3), server.events().size()))
      <li>${Format.ago(event.at(), page.status.at())}: ${event.text()}</li>
    @endfor
  </ul>
</article>
