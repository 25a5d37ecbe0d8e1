import type { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { consul } from './consul.ts';
import { etcd } from './etcd.ts';
import { http, mlflow } from './http.ts';
import type { Preset, Server } from './preset.ts';
import { springCloudConfig } from './spring-cloud-config.ts';
import { zookeeper } from './zookeeper.ts';
import { appConfig, gcs, s3 } from './aws.ts';

/** The kinds of servers. A new one needs its code in this folder, an entry here, and its fields in crds/external/servers.ts. */
export const PRESETS = { http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow } satisfies Record<
  keyof typeof SERVERS,
  unknown
>;

type From = { readonly [Name in keyof typeof PRESETS]?: z.output<(typeof SERVERS)[Name]['schema']> | undefined };

export function openServer(from: From): Server {
  const [name, preset] = presetIn(from);
  return preset.open(from[name]);
}

/** True if the server supports long polls. */
export function isWatched(from: From): boolean {
  return presetIn(from)[1].isWatched === true;
}

function presetIn(from: From): readonly [keyof From, Preset] {
  const found = Object.entries(PRESETS).find(([name]) => from[name as keyof From] !== undefined);
  if (found === undefined) throw new Error('from is exactly one of its kinds: the API server lets no other in');
  return found as unknown as readonly [keyof From, Preset];
}
