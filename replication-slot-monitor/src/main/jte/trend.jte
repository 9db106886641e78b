@import java.util.List
@import org.outboxconnect.diagnosis.internal.status.Human
@param Trend trend
!{String past = trend.coordinates(trend.points());}
!{String now = trend.coordinates(List.of(trend.last()));}
<figure>
  <svg class="spark" viewBox="0 0 320 80" preserveAspectRatio="none" aria-hidden="true">
    <path class="spark-base" d="M5,75H315"/>
    <path class="spark-area" d="M5,75 ${past}V75z"/>
    <path class="spark-line" d="M${past}"/>
    @if(trend.limit() != null)
      !{String limit = trend.coordinates(List.of(new Trend.Point(trend.first().age(), trend.limit())));}
      <path class="spark-limit" d="M${limit}H315"/>
      <path class="spark-forecast" d="M${limit}m310,0L${now}"/>
    @endif
    <path class="spark-now" d="M${now}h0"/>
  </svg>
  <figcaption>
    Retained WAL over the last ${Human.time(trend.first().age())}: from ${Human.bytes(trend.first().bytes())} to ${Human.bytes(trend.last().bytes())}.
    @if(trend.limit() != null)The dashed line leads to the limit of ${Human.bytes(trend.limit())}.@endif
  </figcaption>
</figure>
