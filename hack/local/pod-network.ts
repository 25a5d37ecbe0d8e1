/**
 * Stands in for a pod's network and DNS. Node loads this file first in each container's process.
 * The process then listens only on POD_IP, and finds `localhost` there. HOSTS has the Services.
 */

import { Server, Socket } from 'node:net';
import { hostPort } from './host-port.ts';

type Address = { readonly host?: string; readonly port?: number | string };

const ip = process.env['POD_IP'];
const hosts: NodeJS.Dict<string> = {
  localhost: ip,
  '127.0.0.1': ip,
  '::1': ip,
  ...JSON.parse(process.env['HOSTS'] ?? '{}'),
};

rewriteAddress(Server.prototype, 'listen', () => ({ host: ip }));
rewriteAddress(Socket.prototype, 'connect', (host) => ({
  host: hosts[host] ?? host,
  localAddress: ip,
}));

function rewriteAddress(prototype: object, method: string, change: (host: string) => object): void {
  const original = Reflect.get(prototype, method) as (...args: unknown[]) => unknown;
  Reflect.set(prototype, method, function (this: object, ...args: unknown[]) {
    // `net.connect` passes its arguments as one array.
    const list: unknown[] = Array.isArray(args[0]) ? args[0] : args;
    const address = (typeof list[0] === 'number' ? { port: list[0] } : list[0]) as Address;
    const { host = 'localhost', port } = address;
    // A Unix socket has no port.
    if (port !== undefined) list[0] = { ...address, ...change(host), port: hostPort(Number(port)) };
    return original.apply(this, args);
  });
}
