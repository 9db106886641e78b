@import java.util.List
@import org.outboxconnect.diagnosis.internal.sample.*
@import org.outboxconnect.diagnosis.internal.status.*
@param Overview page
!{MonitorStatus status = page.status;}
!{Level level = page.level();}
!{String unknown = page.unknown();}
!{long reload = Math.max(1, status.pollInterval().toSeconds());}
!{List<ServerStatus> inboxes = status.servers().stream().filter(server -> server.look() != null && server.look().sample().discovery().deadLetters().value().isPresent()).toList();}
<!doctype html>
<html lang="en">
<head>
  @template.head(page.headline() + " – outbox monitor")
  <meta http-equiv="refresh" content="${reload}">
  <link rel="icon" href="${level.tabIcon()}">
</head>
<body>
<header class="top">
  <p class="product">Outbox Connect monitor</p>
  <p class="quiet">As of <time datetime="${status.at().toString()}">${Format.UTC.format(status.at())}</time></p>
</header>
<main>
  <div class="headline ${level.css()}">
    @template.icon(level)
    <div>
      <h1>${page.headline()}</h1>
      @if(!unknown.isEmpty())
        <p>The monitor lacks current data for ${unknown}. See below for the reason.</p>
      @endif
      <p class="small">Outboxes: ${page.outboxes.size()} · Slots: ${page.slots.size()} · Servers: ${status.servers().size()} · Findings: ${page.findings.size()}</p>
    </div>
  </div>
  @template.section("Findings", page.incidents, @`@for(Incident incident : page.incidents)@template.finding(incident, page)@endfor`)
  @template.section("Outboxes", page.outboxes, @`@for(ServerOutbox outbox : page.outboxes)@template.outbox(outbox, page)@endfor`)
  @template.section("Dead letters", inboxes, @`@for(ServerStatus server : inboxes)@template.inbox(server, page)@endfor`)
  @template.section("Connectors", status.connectors(), @`@for(ConnectorStatus connector : status.connectors())@template.connector(connector, page)@endfor`)
  @template.section("Slots", page.slots, @`@for(SlotStatus slot : page.slots)@template.slot(slot, status.at())@endfor`)
  @template.section("Servers", status.servers(), @`@for(ServerStatus server : status.servers())@template.server(server, page)@endfor`)
  @template.section("Canaries", status.canaries(), @`@for(CanaryStatus canary : status.canaries())@template.canary(canary)@endfor`)
</main>
<footer class="quiet small">
  This page reloads every ${reload} s. See also: <a href="docs/runbooks/README.md">runbooks</a>, <a href="api/v1/slots">JSON</a>, <a href="metrics">metrics</a>.
</footer>
</body>
</html>
