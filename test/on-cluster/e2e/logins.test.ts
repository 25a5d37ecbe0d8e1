/**
 * The handle logs in with OAuth2, and a gate with a client certificate. The token server runs in
 * this process.
 */

import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { aServer } from '../../../lib/gates/testing/a-bake.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { CANARY } from '../../support/canary.ts';
import { linesOf } from '../../support/containers.ts';
import { GATED_KIND } from '../../support/gated-kind.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig } from '../../support/node-kind.ts';
import { story } from '../../support/story.ts';
import { counts, createTestApp, makeAnew } from '../../support/test-app.ts';

const APP = `
const read = (file) => fs.readFileSync(file, 'utf8');
let version = read('/config/version');
http.createServer(({ method, headers }, response) => {
  if (method === 'GET') return response.end(JSON.stringify({ version }));
  if (headers.authorization !== 'Bearer ' + read('/app/token')) return response.writeHead(401).end();
  version = read('/config/version');
  console.log('told ' + version);
  response.end();
}).listen(8080);
const tls = { ca: read('/app/ca'), cert: read('/app/cert'), key: read('/app/key'), requestCert: true, rejectUnauthorized: false };
https.createServer(tls, ({ socket }, response) => response.writeHead(socket.authorized ? 200 : 403).end()).listen(8443);
`;

const policy = `
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec:
  sources: [{ configMap: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle:
    http: { port: 8080, path: /reload, auth: { type: OAuth2, secret: { name: client } } }
    retries: 0
  gates:
    http:
      - { name: health, port: 8443, path: /, scheme: HTTPS, interval: 2s, failures: 10, auth: { type: Certificate, secret: { name: certificate } } }
  waves: [{ upTo: 1, bake: 4s }, { upTo: 100%, bake: 1s }]
`;

const pods = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: app
          image: localhost/node:24
          command: [node, -e, ${JSON.stringify(APP)}]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }, { name: app, mountPath: /app }]
      volumes:
        - { name: config, configMap: { name: web-config } }
        - { name: app, secret: { secretName: app } }
`;

story(
  'failed logins hold an edit, which succeeds when they work again',
  async ({ namespace, cluster, operator, t }) => {
    const writeSecret = (name: string, stringData: object) =>
      kubectl(
        ['apply', '--server-side', '-n', namespace, '-f', '-'],
        JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }),
      );
    // Pods reach this machine at its end of the cluster's network link.
    const host = networkInterfaces()[`${process.env['CLUSTER']}h`]?.[0]?.address ?? '';
    let tokenStatus = 503;
    const issuer = await aServer(
      t,
      (_, response) =>
        response.writeHead(tokenStatus).end(JSON.stringify({ access_token: CANARY })),
      { host },
    );
    const ca = await testCa();
    const pair = await ca.issue(['web']);
    await makeAnew(namespace);
    await writeSecret('app', { ...pair, ca: ca.ca, token: CANARY });
    await writeSecret('client', {
      clientId: 'web',
      clientSecret: CANARY,
      tokenUrl: `http://${host}:${issuer.port}/token`,
    });
    await writeSecret('certificate', { 'tls.crt': pair.cert, 'tls.key': CANARY });
    const testApp = await createTestApp(
      namespace,
      { ...GATED_KIND, manifests: { policy, pods } },
      cluster,
      operator,
      { isThere: true },
    );
    const waitForHold = async (words: string) => {
      const held = await testApp.until(
        words,
        ({ phase, message = '' }) => phase === 'Paused' && message.includes(words),
      );
      t.diagnostic(held.message ?? '');
      return Object.values(await testApp.serving()).toSorted();
    };

    await testApp.edit(appConfig('v2'));
    assert.deepEqual(await waitForHold('the token server of Secret client'), ['v1', 'v1']);
    tokenStatus = 200;
    assert.deepEqual(await waitForHold('no usable client certificate'), ['v1', 'v2']);
    await writeSecret('certificate', { 'tls.crt': pair.cert, 'tls.key': pair.key });
    // A change of a pod makes the kubelet update its volumes at once.
    await kubectl(['annotate', 'pods', '--all', '-n', namespace, 'rotated=true']);

    assert.equal((await testApp.ended(1)).status?.outcome, 'Succeeded');
    assert.deepEqual(counts(await testApp.waitForReloads({}, 2)), [1, 1]);
    const logs = [
      ...testApp.pods().map((pod) => linesOf(pod, 'fleet-reload')),
      ...operator.pods().map((pod) => linesOf(pod, 'operator')),
    ];
    const events = await testApp.events();
    t.diagnostic(events.map(({ reason }) => reason).join(' '));
    assert.ok(!JSON.stringify([logs, testApp.statuses(), events]).includes(CANARY));
  },
);
