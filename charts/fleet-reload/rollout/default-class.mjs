// Runs as a Helm hook. It writes changes of the value defaultClass.spec into the existing class, and
// keeps people's edits of the other fields. It creates a missing class, as in Argo CD's first sync.
// SPEC is that value, as JSON.
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';

/** This annotation has the value that the chart gave last. */
const GIVEN = 'fleetreload.dev/chart-spec';
const MERGED = { gates: {}, preflight: {} };

const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, SPEC } = process.env;
const server = `https://${KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$&]')}:${KUBERNETES_SERVICE_PORT}`;
const url = `${server}/apis/fleetreload.dev/v1alpha1/reloadclasses`;
const authorization = `Bearer ${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')}`;

const wanted = JSON.parse(SPEC) ?? {};
const OPTIONS = '?fieldManager=helm-default-class&fieldValidation=Strict';
const live = await request('GET', '/default');
if (live === null)
  await request('POST', OPTIONS, {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadClass',
    metadata: { name: 'default', annotations: { [GIVEN]: SPEC } },
    spec: wanted,
  });
else {
  const recorded = live.metadata.annotations?.[GIVEN];
  const given = recorded === undefined ? findGiven(live) : JSON.parse(recorded);
  await request('PATCH', `/default${OPTIONS}`, {
    metadata: { annotations: { [GIVEN]: SPEC } },
    // A gate or check that a person has added stays, also if the value no longer has any.
    spec: diff({ ...MERGED, ...given }, { ...MERGED, ...wanted }),
  });
}

/** A merge patch with only the fields that differ. */
function diff(before, after) {
  const isMap = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
  const changed = Object.keys({ ...before, ...after }).filter(
    (key) => !isDeepStrictEqual(before[key], after[key]),
  );
  return Object.fromEntries(
    changed.map((key) => {
      const areMaps = isMap(before[key]) && isMap(after[key]);
      return [key, areMaps ? diff(before[key], after[key]) : (after[key] ?? null)];
    }),
  );
}

/**
 * For a class without the annotation. If Helm made it, each field that nobody else has written is
 * as the chart gave it. Any other field counts as given already, so that it stays.
 */
function findGiven({ metadata: { managedFields = [] }, spec = {} }) {
  const others = managedFields.filter(({ manager }) => !manager.startsWith('helm'));
  const isHelms = (field) =>
    others.length < managedFields.length &&
    !others.some(({ fieldsV1 }) => fieldsV1?.['f:spec']?.[`f:${field}`]);
  return Object.fromEntries(
    Object.keys(spec).map((field) => [field, isHelms(field) ? spec[field] : wanted[field]]),
  );
}

/** Returns null if the class does not exist. */
async function request(method, path, sent) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const answer = await fetch(url + path, {
    method,
    headers: { authorization, 'content-type': type },
    ...(sent && { body: JSON.stringify(sent) }),
  });
  if (answer.status === 404) return null;
  const body = await answer.json();
  if (answer.ok) return body;
  console.log(`The class is unchanged: correct the value defaultClass.spec. ${body.message}`);
  process.exit(1);
}
