import type { Model } from '../pointer.ts';
import { idOf } from '../pointer.ts';
import { type Connection, record, records, type ModelServer, textIn } from './server.ts';
import type { Fields } from '../../frame-fields.ts';

const APPLICATIONS = '/api/serve/applications/';

/**
 * Ray Serve. The deployment with the model's name gets `version` and `uri` in its `user_config`, and its replicas `reconfigure` one after
 * the other. So only one version is loaded at a time.
 * All applications must have been deployed from a config.
 */
export const RayServe: ModelServer = {
  state: async (model, connection) => {
    const { deployment } = await fetchDeployment(model, connection);
    const { version } = record(record(deployment['deployment_config'])['user_config']);
    const serving = version === undefined ? null : idOf({ name: model.name, version: textIn(version) });
    return { loaded: serving === null ? [] : [serving], serving, isOneAtATime: true };
  },
  // `swap` also loads the new version and drops the old one, so `load` and `unload` do nothing.
  load: async () => {},
  swap: async (id, model, connection) => {
    const { details } = await fetchDeployment(model, connection);
    await connection.send({ method: 'PUT', path: APPLICATIONS, body: withVersion(details, model) });
    for (;;) {
      const { application, deployment } = await fetchDeployment(model, connection);
      const { version } = record(record(deployment['deployment_config'])['user_config']);
      const failed = [application, deployment].find(({ status }) => status === 'DEPLOY_FAILED' || status === 'UNHEALTHY');
      if (failed !== undefined) throw new Error(`Ray Serve says ${textIn(failed['status'])} of ${id}: ${textIn(failed['message'])}`);
      if (application['status'] === 'RUNNING' && deployment['status'] === 'HEALTHY' && textIn(version) === model.version) return;
      await connection.pause();
    }
  },
  infer: () => ({ method: 'GET', path: '/' }),
  answer: (details) => details,
  unload: async () => {},
};

async function fetchDeployment({ name }: Model, { send }: Connection): Promise<Record<'details' | 'application' | 'deployment', Fields>> {
  const details = record(await send({ method: 'GET', path: APPLICATIONS }));
  for (const application of Object.values(record(details['applications'])).map(record)) {
    const deployment = record(application['deployments'])[name];
    if (deployment !== undefined) return { details, application, deployment: record(deployment) };
  }
  throw new Error(`Ray Serve has no deployment ${name}`);
}

/** Builds the complete config, because Ray Serve deletes whatever a PUT leaves out. */
function withVersion(details: Fields, { name, version, uri }: Model): Fields {
  const applications = Object.values(record(details['applications'])).map((each) => {
    const application = record(each);
    const config = application['deployed_app_config'];
    if (!config) throw new Error(`application ${textIn(application['name'])} was not deployed from a config, and would be taken away`);
    const others = records(record(config)['deployments']).filter((deployment) => deployment['name'] !== name);
    if (record(application['deployments'])[name] === undefined) return config;
    const modelDeployment = record(records(record(config)['deployments']).find((deployment) => deployment['name'] === name));
    const user_config = { ...record(modelDeployment['user_config']), version, ...(uri !== null && { uri }) };
    return { ...record(config), deployments: [...others, { ...modelDeployment, name, user_config }] };
  });
  // JSON leaves out the options that are undefined.
  const { proxy_location, http_options, grpc_options } = details;
  return { proxy_location, http_options, grpc_options, applications };
}
