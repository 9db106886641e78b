@import java.time.Instant
@import java.util.stream.Collectors
@import org.outboxconnect.diagnosis.internal.sample.WalStatus
@import org.outboxconnect.diagnosis.internal.status.*
@param SlotStatus slot
@param Instant now
!{var assessment = slot.assessment();}
!{var judgement = assessment.judgement();}
!{var sample = assessment.sample();}
!{var headroom = assessment.headroom();}
!{Level level = Overview.levelOf(slot);}
!{Trend trend = Trend.of(slot);}
<article class="card slot ${level.css()}${slot.stale() ? " stale" : ""}">
  @template.header(assessment.slot(), level, state = slot.stale() ? "last polled " + Format.ago(slot.look().at(), now) : Format.words(judgement.verdict()))
  <p class="quiet small">
    ${slot.server()}
    @if(sample != null) · ${sample.identity().logical() ? sample.identity().database() + " · " + sample.identity().plugin() : "physical"}@endif
  </p>
  @if(level == Level.OK)<p>${judgement.cause()}.</p>@endif
  @if(sample != null)
    !{SlotFigures figures = SlotFigures.of(slot);}
    @if(assessment.forecast() != null && sample.keptFrom() != null)
      @template.outlook(assessment.forecast(), limited = headroom != null && (headroom.room() != null || headroom.time() != null))
    @endif
    @if(trend != null)@template.trend(trend)@endif
    <dl class="figures">
      @if(!sample.isLost())
        @template.figure("Retained WAL", value = Format.bytes(figures.retainedBytes()))
        @if(sample.identity().logical())
          @template.figure("Lag", value = Format.bytes(figures.confirmedLagBytes()) + (assessment.lag() == null || assessment.lag().isZero() ? "" : ", " + Human.time(assessment.lag())))
        @endif
        @template.figure("Headroom", value = headroom == null || headroom.room() == null ? "no known limit" : Human.bytes(headroom.room().bytes()))
      @endif
      <div><dt>${sample.identity().logical() ? "Connector" : "Standby"}</dt><dd>
        @if(sample.use().active())
          connected${sample.sender().isHidden() ? ", details hidden" : ""}
        @elseif(sample.isSyncedCopy())
          none, synchronized from the primary
        @else
          disconnected${figures.inactive() == null ? "" : " for " + Human.time(figures.inactive())}
        @endif
      </dd></div>
      @if(sample.use().active() && figures.silence() != null)
        @template.figure("Last status update", Human.time(figures.silence()) + " ago")
      @endif
      @if(sample.isLost() || sample.wal().status() != WalStatus.RESERVED)
        !{String reason = sample.wal().invalidationReason();}
        @template.figure("WAL status", value = (sample.isLost() ? "lost" : sample.wal().status() == null ? "nothing reserved" : sample.wal().status().label()) + (reason == null ? "" : " (" + reason + ")"))
      @endif
    </dl>
  @endif
  @if(judgement.diagnosis().isPresent() && !judgement.evidence().isEmpty())
    <p class="quiet small">Evidence: ${judgement.evidence().stream().map(Format::evidence).collect(Collectors.joining(" · "))}</p>
  @endif
</article>
