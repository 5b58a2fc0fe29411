import { InvalidJwt } from '@coffer/jwt-keys';
import { RequestError, badRequest } from '@coffer/sdk';
import { ProviderRefusal } from './provider.ts';

/** As clients and the UI know it by its beginning. */
export const loginFailed = (text: string): RequestError => badRequest(`Vault login failed. ${text}`);

/** Runs what asks the provider. @throws RequestError alone: 400 with what the provider says, as in Vault */
export async function toldToClient<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof InvalidJwt) throw badRequest(`Token verification failed. ${error.message}`);
    if (error instanceof ProviderRefusal)
      throw loginFailed(`Error exchanging oidc code: ${JSON.stringify(error.message)}.`);
    if (error instanceof RequestError && error.code === 'outside-failed')
      throw new RequestError('bad-request', `No response from provider. ${error.message}`, { cause: error });
    throw error;
  }
}
