import type { Cluster } from '../cluster/cluster.ts';
import { MANAGER } from '../cluster/cluster.ts';
import type { Finding } from './finding.ts';

const REVIEWS = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
const OURS = 'fleetreload.dev';

/** The rights that the commands need. */
const NEEDED = [
  { verb: 'list', group: OURS, resource: 'reloadpolicies', for: 'list' },
  { verb: 'get', group: OURS, resource: 'reloadpolicies', for: 'get, wait and the verbs' },
  { verb: 'list', group: OURS, resource: 'reloads', for: 'history, diff and undo' },
  { verb: 'patch', group: OURS, resource: 'reloads', for: 'approve, pause, resume, promote, abort and retry' },
  { verb: 'create', group: OURS, resource: 'reloads', for: 'undo' },
  { verb: 'list', group: '', resource: 'pods', for: 'get' },
  { verb: 'get', group: '', resource: 'pods', subresource: 'log', for: 'what pods say of themselves in get' },
] as const;

type Review = { readonly status?: { readonly allowed?: boolean } };

/** Lists the rights that the user lacks. A missing right counts as unknown, not as a failure. */
export async function checkRights({ kube, namespace }: Cluster): Promise<readonly Finding[]> {
  const lacking = await Promise.all(
    NEEDED.map(async ({ for: commands, ...attributes }) => {
      const spec = { resourceAttributes: { namespace, ...attributes } };
      const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec };
      const { status } = await kube.create<Review>(REVIEWS, body, { query: MANAGER });
      const title = `${attributes.resource}${'subresource' in attributes ? `/${attributes.subresource}` : ''}`;
      return status?.allowed ? [] : [`you may not ${attributes.verb} ${title}, for ${commands}`];
    }),
  );
  const all = lacking.flat();
  const title = `you may do in ${namespace} what the commands do`;
  return [
    all.length === 0 ? { title, problem: null } : { title, problem: `${all.join('; ')}: ask whoever grants Roles there`, unknown: true },
  ];
}
