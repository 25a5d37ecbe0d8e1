import type { Access } from '../../crds/access.ts';

/** The header that logs in, of the values of `loginKeys`. Its text is told to the app, and to nobody else. */
export function authorization(type: NonNullable<Access['auth']>['type'], values: readonly string[]): string {
  return type === 'Basic' ? `Basic ${Buffer.from(values.join(':')).toString('base64')}` : `Bearer ${values.join('')}`;
}

/** Who signed the certificate is checked, and not its name: nobody has one for the address of a pod. Without a CA neither is, as by a kubelet's probe. */
export function tlsFor(ca: string | undefined) {
  return ca === undefined ? { rejectUnauthorized: false } : { ca, checkServerIdentity: () => undefined };
}
