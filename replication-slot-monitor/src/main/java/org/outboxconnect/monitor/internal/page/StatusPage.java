package org.outboxconnect.monitor.internal.page;

import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.monitor.internal.page.view.Html;
import org.outboxconnect.monitor.internal.page.view.Overview;

/**
 * Renders the monitor's status as one self-contained HTML document. A browser can show it without
 * running a script or loading another file.
 */
public final class StatusPage {

  private StatusPage() {}

  /**
   * Returns the value of the HTTP header {@code Content-Security-Policy}. The policy allows only
   * the page's own style sheet and the icon for its browser tab.
   */
  public static String contentSecurityPolicy() {
    return "default-src 'none'; style-src '%s'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        .formatted(Html.STYLE_HASH);
  }

  /** Returns the complete HTML document for the given status. */
  public static String render(MonitorStatus status) {
    return new Overview(status).render();
  }
}
