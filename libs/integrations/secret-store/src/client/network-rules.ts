import { NoPublicAddress, httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { RequestError } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';

/** The network rules of a destination have stopped a request. */
class NetworkRefusal extends RequestError {
  constructor(reason: string) {
    super('bad-request', `${reason}, or set disable_strict_networking`);
  }
}

export function checkPort({ allowedPorts }: StoreAccess, port: number): void {
  if (allowedPorts && !allowedPorts.includes(port))
    throw new NetworkRefusal(`port ${String(port)} is not allowed: add it to allowed_ports`);
}

/** @returns the error to report if the network rules have caused this one */
export function networkRefusal(error: unknown): RequestError | undefined {
  if (error instanceof NoPublicAddress)
    return new NetworkRefusal(
      `${error.message}: check the name, add a private address to allowed_ipv4_addresses or allowed_ipv6_addresses`,
    );
  if (error instanceof NetworkRefusal) return error;
  return error instanceof Error ? networkRefusal(error.cause) : undefined;
}

/** Applies the network rules. It does not retry: a rejected second attempt would hide that the first has written. */
export function restrictedClient(access: StoreAccess): HttpClient {
  const client = httpClient({ publicBut: access.allowedAddresses, retriesMax: 0 });
  return {
    async send(request) {
      const { port, protocol } = new URL(request.url);
      checkPort(access, Number(port || (protocol === 'http:' ? 80 : 443)));
      return client.send(request).catch((error: unknown) => {
        throw networkRefusal(error) ?? error;
      });
    },
    close: () => client.close(),
  };
}
