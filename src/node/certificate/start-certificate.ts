import { orderCertificate } from '../../transport/acme/order-certificate.ts';
import type { Alarms } from '../monitoring/operator-log.ts';
import type { NodeParts } from '../route-sources.ts';
import { ClusterCertificate } from './cluster-certificate.ts';
import { recordPath } from './record-file.ts';

/** A route on the peer port. */
const CERTIFICATE_PATH = '/certificate';

/** Connects the cluster's certificate to a node. Returns null if the configuration has no `site`. */
export function startCertificate(
  parts: NodeParts & { readonly folderPath: string; readonly alarms: Alarms },
): ClusterCertificate | null {
  const { self, config, logger, folderPath, alarms, files, replication } = parts;
  if (config.site === undefined) return null;

  const certificate = new ClusterCertificate({
    self,
    name: config.site.name,
    path: recordPath(folderPath),
    logger,
    members: () => replication.node.status().members,
    send: (to, body) => files.peers.requestConfidential(to, CERTIFICATE_PATH, body),
    nowMs: () => replication.clock.nowMs(),
    isLeader: () => replication.node.leader() === self,
    order: orderCertificate,
    setWarning: (subject, sentence) => alarms.setCertificateAlarm(subject, sentence),
    onException: (error) => void replication.service.exceptions.report(error, "the cluster's certificate"),
  });
  files.peerServer.confidentialHandlers.set(CERTIFICATE_PATH, (body) => certificate.answerPeer(body));
  return certificate;
}
