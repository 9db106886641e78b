@import java.util.Locale
@import org.outboxconnect.diagnosis.internal.sample.ConnectSample
@import org.outboxconnect.diagnosis.internal.status.*
@param ConnectorStatus connector
@param Overview page
!{ConnectSample sample = connector.sample().value().orElse(null);}
!{Level state = Level.ofConnector(sample);}
!{Level level = state.atLeast(Level.of(page.worst(new Subject(connector.server(), Subject.Type.CONNECTOR, "", connector.connector())::equals)));}
<article class="card connector ${level.css()}">
  @template.header(connector.connector(), level, state = sample == null ? "" : sample.hasFailed() ? "failed" : sample.state().toLowerCase(Locale.ROOT))
  <p class="quiet small">${connector.server()}</p>
  @if(sample == null && !connector.sample().hasFailed())<p>${connector.sample().explanation()}</p>@endif
  <dl class="figures">
    @template.figure("Connect cluster", value = connector.cluster())
    @template.figure("Slot", value = connector.slot() == null ? "none or unknown" : connector.slot())
    @if(sample != null)
      @for(ConnectSample.Task task : sample.tasks())
        @template.figure("Task " + task.id(), value = task.state() + " on " + task.worker() + (task.role() == null ? "" : " (" + task.role().label() + ")"))
      @endfor
      @template.figure("Tasks", value = sample.tasks().isEmpty() ? "none" : null)
    @endif
    @template.figure("Restarts by the monitor", value = connector.restarts() == 0 ? null : Human.count(connector.restarts()))
  </dl>
</article>
