import type { Cluster } from '../cluster/cluster.ts';
import { MANAGER } from '../cluster/cluster.ts';
import type { Finding } from './finding.ts';

const ACCESS_REVIEWS_PATH = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
const API_GROUP = 'fleetreload.dev';

/** The rights that the commands need. */
const NEEDED_RIGHTS = [
  { verb: 'list', group: API_GROUP, resource: 'reloadpolicies', for: 'list' },
  { verb: 'get', group: API_GROUP, resource: 'reloadpolicies', for: 'get, wait and the verbs' },
  { verb: 'list', group: API_GROUP, resource: 'reloads', for: 'history, diff and undo' },
  { verb: 'patch', group: API_GROUP, resource: 'reloads', for: 'approve, pause, resume, promote, abort and retry' },
  { verb: 'create', group: API_GROUP, resource: 'reloads', for: 'undo' },
  { verb: 'list', group: '', resource: 'pods', for: 'get' },
  { verb: 'get', group: '', resource: 'pods', subresource: 'log', for: 'what pods say of themselves in get' },
] as const;

type Review = { readonly status?: { readonly allowed?: boolean } };

/** Lists the rights that the user lacks. A missing right counts as unknown, not as a failure. */
export async function checkRights({ kube, namespace }: Cluster): Promise<readonly Finding[]> {
  const lacking = await Promise.all(
    NEEDED_RIGHTS.map(async ({ for: commands, ...attributes }) => {
      const spec = { resourceAttributes: { namespace, ...attributes } };
      const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec };
      const { status } = await kube.create<Review>(ACCESS_REVIEWS_PATH, body, { query: MANAGER });
      const resource = `${attributes.resource}${'subresource' in attributes ? `/${attributes.subresource}` : ''}`;
      return status?.allowed ? [] : [`you may not ${attributes.verb} ${resource}, for ${commands}`];
    }),
  );
  const missingRights = lacking.flat();
  const title = `you may do in ${namespace} what the commands do`;
  return [
    missingRights.length === 0
      ? { title, problem: null }
      : { title, problem: `${missingRights.join('; ')}: ask whoever grants Roles there`, unknown: true },
  ];
}
