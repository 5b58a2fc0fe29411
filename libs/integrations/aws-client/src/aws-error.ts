import { RequestError } from '@coffer/sdk';

/** What AWS's libraries throw. */
interface AwsFailure {
  readonly name?: string;
  readonly message?: string;
  readonly $fault?: 'client' | 'server';
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Whether AWS says that there is no such user, key or policy. */
export const isMissing = (error: unknown): boolean => (error as AwsFailure).name === 'NoSuchEntityException';

/**
 * What AWS said of a request, as clients hear it: 400 where it refused, 502's place is a 500 where nobody answered.
 * Texts of AWS name actions, users and roles, and no secrets.
 */
export function awsError(doing: string, error: unknown): RequestError {
  if (error instanceof RequestError) return error;
  const { name = 'Error', message = '', $fault, $metadata } = error as AwsFailure;
  const status = $metadata?.httpStatusCode;
  // Of a signature that it refuses, AWS quotes what was signed: the session token among it.
  const isOfSignature = name.includes('Signature');
  const told = isOfSignature ? 'the request signature does not match the access key' : message;
  const text = `${doing}: ${name}: ${told}${status === undefined ? '' : ` (status ${String(status)})`}`;
  // AWS names each refusal: the libraries call that of a proxy 'Unknown'.
  const isRefusal = $fault === 'client' && !/Throttl|RequestLimitExceeded|^Unknown$/.test(name);
  return new RequestError(isRefusal ? 'bad-request' : 'outside-failed', text, isOfSignature ? {} : { cause: error });
}
