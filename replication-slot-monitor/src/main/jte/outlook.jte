@import org.outboxconnect.diagnosis.internal.forecast.Forecast
@import org.outboxconnect.diagnosis.internal.status.Human
@param Forecast forecast
@param boolean limited
!{Double end = forecast.timeToExhaustionSeconds();}
!{Double budget = forecast.outageBudgetSeconds();}
<p>
  @if(end != null && end <= 0)
    <strong>The slot has reached ${Format.limit(forecast.limit())}.</strong>
  @elseif(end != null && !end.isInfinite())
    <strong>The slot reaches ${Format.limit(forecast.limit())} in about ${Human.seconds(end)}.</strong>
  @elseif(budget != null && !budget.isInfinite())
    The headroom covers a connector outage of about ${Human.seconds(budget)}.
  @elseif(limited)
    ${budget == null ? "There is not enough history for a forecast yet." : "The headroom is not shrinking."}
  @endif
  @if(forecast.batchExceedsRoom())
    The busiest hour of the last day wrote more WAL than the headroom.
  @endif
  @if(forecast.lowConfidence() && budget != null)
    This estimate is based on less than a day of history.
  @endif
</p>
