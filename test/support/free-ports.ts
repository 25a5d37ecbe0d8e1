import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/**
 * Different TCP ports that were free on all addresses a moment ago. For servers that cannot take
 * port 0.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
