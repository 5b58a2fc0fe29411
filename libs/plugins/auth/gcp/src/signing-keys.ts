import { readPublic, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import type { HttpClient } from '@coffer/http-client';
import { KEYS_MAX, KeptAnswer, fixedKeys, publicKeyOf } from '@coffer/jwt-keys';
import type { KeySource, VerificationKey } from '@coffer/jwt-keys';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

/** The public keys of Google and of its service accounts. */
export class SigningKeys {
  /** Those that sign ID tokens. */
  readonly google: KeySource;
  readonly #url: string;
  readonly #client: HttpClient;

  constructor(apiUrl: string, client: HttpClient, { clock, log }: MountContext) {
    this.#url = apiUrl;
    this.#client = client;
    const url = `${apiUrl}/oauth2/v1/certs`;
    const kept = new KeptAnswer({
      clock,
      ask: async () => {
        const certificates = await readPublic(client, { url });
        if (!certificates) throw new RequestError('outside-failed', `${url}: the server returned status 404`);
        return keysOf(certificates, url).keys();
      },
      failed: (error) => log.warn("failed to fetch Google's signing keys; using the cached keys", { error }),
    });
    this.google = { keys: () => kept.get(), newerKeys: () => kept.newer() };
  }

  /** Not cached, so that a deleted key stops working at once. An unknown account has none. */
  async ofAccount(name: string, signal: AbortSignal): Promise<KeySource> {
    const url = `${this.#url}/service_accounts/v1/metadata/x509/${encodeURIComponent(name)}`;
    return keysOf((await readPublic(this.#client, { url, signal })) ?? {}, url);
  }

  close(): void {
    this.#client.close();
  }
}

/** @param certificates in PEM, by key ID */
function keysOf(certificates: JsonObject, url: string): KeySource {
  const keyOf = ([id, pem]: readonly [string, unknown]): VerificationKey => ({ ...publicKeyOf(textOf(pem)), id });
  try {
    return fixedKeys(Object.entries(certificates).slice(0, KEYS_MAX).map(keyOf));
  } catch (error) {
    throw new RequestError('outside-failed', `${url}: expected certificates by key ID`, { cause: error });
  }
}
