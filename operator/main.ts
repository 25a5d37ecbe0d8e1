/** The operator's entry point. */

import { runProgram } from '../lib/process/process.ts';
import { joinElection } from './join-election.ts';
import { type Options, parseOptions } from './options.ts';
import {
  awaitFirstLists,
  connectReplica,
  loadCertificates,
  servePods,
  serveProbes,
  watchCluster,
} from './replica.ts';

runProgram('fleet-reload', parseOptions(process.argv.slice(2), process.env), run);

/** Runs the operator until SIGTERM or SIGINT. */
async function run(options: Options, signal: AbortSignal): Promise<void> {
  // 1. Connect to the API server.
  const replica = await connectReplica(options, signal);
  const certificates = await loadCertificates(replica);

  // 2. Watch the cluster. Every replica does, so that it can take over at once.
  const { lead, watches, synced } = watchCluster(replica, certificates);

  // 3. Open the ports.
  const { link, slotServer } = await servePods(replica, certificates, lead, watches);
  const probeServers = await serveProbes(replica, watches);

  // 4. Take part in the leader election, until the signal comes. Only the leader acts.
  await awaitFirstLists(watches, synced);
  if (!signal.aborted) await joinElection(replica, certificates, { lead, watches, link }).ended;

  // 5. Shut down.
  certificates.ca.stop();
  await Promise.all([lead.resign(), link.close(), slotServer.close()]);
  for (const server of probeServers) void server.close();
  await replica.traces?.stop();
  await Promise.all([replica.kube.close(), replica.leaseKube.close()]);
  replica.log.info({}, 'fleet-reload ended');
}
