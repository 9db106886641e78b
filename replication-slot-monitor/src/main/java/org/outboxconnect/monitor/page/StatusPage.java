package org.outboxconnect.monitor.page;

import org.outboxconnect.monitor.page.internal.Html;
import org.outboxconnect.monitor.page.internal.Overview;
import org.outboxconnect.monitor.status.MonitorStatus;

/** Renders the status as one HTML document that needs no script and no other request. */
public final class StatusPage {

  private StatusPage() {}

  /** The content security policy, which allows only the page's own style sheet and its tab icon. */
  public static String contentSecurityPolicy() {
    return "default-src 'none'; style-src '%s'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        .formatted(Html.STYLE_HASH);
  }

  /** The complete document. */
  public static String render(MonitorStatus status) {
    return new Overview(status).render();
  }
}
