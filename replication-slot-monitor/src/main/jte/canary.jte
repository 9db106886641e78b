@import org.outboxconnect.diagnosis.internal.status.*
@param CanaryStatus canary
!{boolean done = canary.waiting().isZero() && (canary.arrivalWaiting() == null || canary.arrivalWaiting().isZero());}
!{Level level = canary.problem() != null ? Level.WARNING : done ? Level.OK : Level.INFO;}
<article class="card ${level.css()}">
  @template.header(canary.slot(), level, state = canary.problem() != null ? "not fully working" : done ? "nothing waiting" : "in flight")
  @if(canary.problem() != null)<p>${canary.problem()}</p>@endif
  <dl class="figures">
    @template.figure("Server", value = canary.server())
    @template.figure("Last confirmed after", value = canary.confirmedAfter() == null ? "not yet" : Human.time(canary.confirmedAfter()))
    @template.figure("Oldest unconfirmed", value = Format.age(canary.waiting()))
    @template.figure("Last in Kafka after", value = canary.arrivedAfter() == null ? null : Human.time(canary.arrivedAfter()))
    @template.figure("Oldest not in Kafka", value = canary.arrivalWaiting() == null ? null : Format.age(canary.arrivalWaiting()))
  </dl>
</article>
