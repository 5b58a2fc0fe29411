/** An MFA factor that a user has enrolled. */
export interface Factor {
  readonly id?: unknown;
  readonly factorType?: unknown;
  readonly provider?: unknown;
}

/** Vault's choice is the last one of Okta or Google. Those of other providers serve where there is none. */
const preferred = (factors: readonly Factor[]): Factor | undefined =>
  factors.findLast(({ provider }) => provider === 'OKTA' || provider === 'GOOGLE') ?? factors[0];

/**
 * The factor for a push, and those to try a passcode with, in order.
 *
 * @param provider empty for any
 */
export function chooseFactors(
  enrolled: readonly Factor[],
  provider: string,
): { readonly push: Factor | undefined; readonly totp: readonly Factor[] } {
  const ofType = (type: string): readonly Factor[] =>
    enrolled.filter((each) => each.factorType === type && (provider === '' || each.provider === provider));
  const apps = ofType('token:software:totp');
  // A user with several apps may take the passcode from the preferred one, or from the first.
  const totp = [...new Set([preferred(apps), apps[0]])].filter((each) => each !== undefined);
  return { push: preferred(ofType('push')), totp };
}
