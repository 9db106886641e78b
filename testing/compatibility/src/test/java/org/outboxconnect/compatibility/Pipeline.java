package org.outboxconnect.compatibility;

/** The databases, connector files and client of a release, on the shared servers. */
final class Pipeline {

  final Installation databases;
  final Relays relays;
  final Topics topics;
  final Client releasedClient;
  final Writers writers;

  /** The connectors begin on {@code worker}. Nothing is installed yet. */
  Pipeline(Release release, Worker worker) throws Exception {
    releasedClient = Client.released(release);
    databases = new Installation(release, Servers.postgres());
    relays = new Relays(release, worker);
    topics = new Topics(Servers.kafka());
    writers = new Writers(releasedClient, databases.writer);
    if (release.isAtLeast(Release.V0_10_0)) {
      writers.leaveWalMessage();
    }
  }

  /** Waits until the load has written in every mode again, and all its events have arrived. */
  void awaitFlow() throws Exception {
    writers.awaitProgress();
    topics.awaitDelivery(writers.committed());
  }

  /** Upgrades the databases under the full load, after the upgrade step for the writers. */
  void upgrade() throws Exception {
    writers.atFullRate(() -> {
      writers.leaveWalMessage();
      databases.upgrade();
    });
  }

  void clear() throws Exception {
    try (topics) {
      writers.close();
    } finally {
      Servers.clear();
    }
  }
}
