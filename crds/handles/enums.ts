/** Values that fields of handles can have. The sidecar imports this file, so it must not import zod. */

export const SIGNALS = ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export const METHODS = ['POST', 'PUT', 'GET'] as const;

/** The protocols of model servers. */
export const SERVER_NAMES = ['Triton', 'V2', 'vLLM', 'TensorFlow', 'RayServe', 'HTTP'] as const;
export type ServerName = (typeof SERVER_NAMES)[number];
