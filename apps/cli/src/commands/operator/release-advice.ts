/* The part of `operator upgrade check` that depends on the release which the server runs. */
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';

const hasFixes = (releases: string): string =>
  `This node already has the security fixes of ${releases}: they will not take further access.`;
const FINAL_PIN_ATTEMPT =
  "From 0.5.0 on, a PKCS#11 seal does not use the HSM token's last PIN attempt. If the token allows only one, set " +
  'allow_final_pin_attempt on the seal first, or the upgraded node stays sealed. To find out, run the new ' +
  '"operator diagnose -hsm" on a node.';

/** What the check knows of the release that a node runs. */
export interface ServerRelease {
  /** False also if that is unknown. */
  readonly hasSaferDefaults: boolean;
  /** Undefined if there is nothing to say. */
  readonly advice: string | undefined;
}

/** Asks the node for its version and its seal. A failure becomes the advice. */
export async function readRelease(client: Pick<ApiClient, 'send'>): Promise<ServerRelease> {
  try {
    const status = await client.send({ method: 'GET', path: 'sys/seal-status' });
    const [, major, minor] = /\+coffer\.(\d+)\.(\d+)/.exec(String(status?.version)) ?? [];
    const hasMinor = (wanted: number): boolean => Number(major) > 0 || Number(minor) >= wanted;
    const mayUseHsm = ['pkcs11', 'multiseal'].includes(String(status?.type));
    let advice = mayUseHsm ? FINAL_PIN_ATTEMPT : undefined;
    if (hasMinor(5)) advice = hasFixes(hasMinor(6) ? '0.5.0 and 0.6.0' : '0.5.0');
    return { hasSaferDefaults: hasMinor(7), advice };
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    const advice = `The release and the seal were not checked: ${error.message.replace(/\s+/g, ' ')}`;
    return { hasSaferDefaults: false, advice };
  }
}
