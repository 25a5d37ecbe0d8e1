import { Http } from './http.ts';
import { RayServe } from './ray-serve.ts';
import { TensorFlow } from './tensorflow.ts';
import { Triton, V2 } from './v2.ts';
import { Vllm } from './vllm.ts';
import type { ServerName } from '../../../../crds/access.ts';

/** The protocols of model servers. A new one needs a file in this folder, an entry here, and its name in crds/access.ts. */
export const SERVERS = { Triton, V2, vLLM: Vllm, TensorFlow, RayServe, HTTP: Http } as const satisfies Record<ServerName, unknown>;
