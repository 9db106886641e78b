package org.outboxconnect.connect.internal.cdc;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceConnector;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.MaskedErrors;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.delivery.restart.RestartChannel;
import org.outboxconnect.connect.internal.delivery.restart.StandingRestart;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;

/**
 * What the two connectors that read a slot have in common. Each runs its {@link CdcTask}s, and
 * restarts them when a task asks for that, or when a problem in the database has been fixed.
 */
public abstract class SlotConnector extends SourceConnector {

  private volatile Map<String, String> taskSettings = Map.of();
  private volatile @Nullable StandingRestart restart;
  private @Nullable RecoveryWatch watch;
  private @Nullable RestartChannel restarts;

  @Override
  public void start(Map<String, String> settings) {
    SingleRelease.require();
    taskSettings = new HashMap<>(settings);
    CdcConfig config = new CdcConfig(settings);
    StandingRestart standing =
        new StandingRestart(
            String.valueOf(settings.get("name")),
            Ticker.SYSTEM,
            context::requestTaskReconfiguration);
    restart = standing;
    watch = RecoveryWatch.start(config, context().offsetStorageReader(), standing::restart);
    restarts = new RestartChannel(settings, () -> CdcTask.connect(config));
    restarts.listen(standing);
  }

  /**
   * Returns the settings of the reader, and of a standby if there may be one. Under exactly-once, a
   * standby could not fence its predecessor's producer. On one table, it would have no rows to
   * send.
   */
  @Override
  public List<Map<String, String>> taskConfigs(int maxTasks) {
    Map<String, String> task = new HashMap<>(taskSettings);
    task.remove(CdcConfig.TASK_INDEX);
    StandingRestart standing = restart;
    if (standing != null) {
      // One answer is enough. Otherwise a lost worker would make the restart repeat.
      task.putAll(standing.settingsOfTasks(1));
    }
    CdcConfig config = new CdcConfig(task);
    if (maxTasks < 2 || config.requiresExactlyOnce() || config.isOneTable()) {
      return List.of(task);
    }
    return List.of(numbered(task, 0), numbered(task, 1));
  }

  private static Map<String, String> numbered(Map<String, String> task, int index) {
    Map<String, String> settings = new HashMap<>(task);
    settings.put(CdcConfig.TASK_INDEX, Integer.toString(index));
    return settings;
  }

  @Override
  public Config validate(Map<String, String> settings) {
    return MaskedErrors.explain(CdcValidation.validate(settings), settings);
  }

  @Override
  public void stop() {
    if (watch != null) {
      watch.close();
    }
    if (restarts != null) {
      restarts.close();
    }
  }

  @Override
  public Class<? extends Task> taskClass() {
    return CdcTask.class;
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
