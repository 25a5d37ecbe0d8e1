/**
 * The pod that sends the demo's load. From outside, the load would also measure a proxy and the API
 * server.
 */

import { readFileSync } from 'node:fs';

/** `image` needs Node.js 24 at /usr/bin/node. The pod serves its report on port 8080. */
export function buildLoadPod(image: string, url: string, perSecond: number): object {
  const program = `${readFileSync(`${import.meta.dirname}/load.ts`, 'utf8')}
    const start = () => startLoad('${url}', ${perSecond}, new AbortController().signal);
    createLoadServer(start).listen(8080);`;
  const container = {
    name: 'load',
    image,
    command: ['/usr/bin/node', '--input-type=module-typescript', '--eval', program],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    // Without a share of the CPU, the sender's own delays would count as timeouts.
    resources: { requests: { cpu: '100m', memory: '64Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'load',
      namespace: 'shop',
      labels: { app: 'load', 'fleetreload.dev/inject': 'false' },
    },
    spec: {
      // A restart would forget the failed requests.
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
    },
  };
}
