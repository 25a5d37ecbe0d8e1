const OFFSET = 17_300;

/**
 * Returns the port of this machine that stands for a port in the cluster. The user's own servers
 * often hold 8080 or 9090 on all addresses. A port that was moved before stays as it is.
 */
export function hostPort(port: number): number {
  return port < OFFSET ? port + OFFSET : port;
}
