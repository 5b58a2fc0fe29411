import { ApiClient, ConnectionError, codesOf, connectionProblemOf } from '@coffer/api-client';
import type { ApiRequest, ClientSettings, RawAnswer } from '@coffer/api-client';
import { jsonObjectIn, visibleLine } from '@coffer/kernel';
import { addressHint } from './address-hint.ts';
import type { AddressProblem } from './address-hint.ts';
import { mountHint } from './mount-hint.ts';

const MOUNT_LOOKUP = 'sys/internal/ui/mounts/';
const SLOW_MS = 3000;
const STATUS_TIMEOUT_MS = 2000;

/** Observes a command's requests, because commands reword or drop the errors that a hint depends on. */
export class RequestHints {
  readonly #err: (text: string) => void;
  /** These servers are being checked, or have been reported and have not responded since. */
  readonly #awaited = new Set<string>();
  #hint: ((program: string) => string | undefined) | undefined;

  constructor(err: (text: string) => void) {
    this.#err = err;
  }

  /** @param setting the flag, variable or file that `address` comes from */
  observer(address: string, setting: string | undefined): NonNullable<ClientSettings['onRequest']> {
    return (settings, request, response) => {
      let isPending = true;
      const timer = setTimeout(() => void this.#reportWait(settings, request, () => isPending), SLOW_MS).unref();
      const settle = (problem: AddressProblem | undefined, errorBody = ''): void => {
        isPending = false;
        clearTimeout(timer);
        this.#hint = (program) => {
          if (settings.address !== address) return undefined;
          if (problem) return addressHint(problem, address, setting);
          return mountHint(jsonObjectIn(errorBody), request.path, settings.namespace ?? '', program);
        };
      };
      const received = (answer: RawAnswer): void => {
        this.#awaited.delete(settings.address);
        if (answer.status < 400) settle(undefined);
        else if (codesOf(answer).includes('https-required')) settle('https-required');
        else settle(undefined, answer.body.toString());
      };
      const failed = (error: unknown): void =>
        settle(error instanceof ConnectionError ? connectionProblemOf(error) : undefined);
      response.then(received, failed);
    };
  }

  /** What to do about the last request, if it has failed for a known reason. */
  afterFailure(program: string): string | undefined {
    return this.#hint?.(program);
  }

  async #reportWait(settings: ClientSettings, { method, path }: ApiRequest, isPending: () => boolean): Promise<void> {
    const { address } = settings;
    if (this.#awaited.has(address)) return;
    this.#awaited.add(address);
    // Any request but a mount lookup may be long by nature, so it counts only if the server's status is late too.
    if ((!path.startsWith(MOUNT_LOOKUP) && (await responds(settings))) || !isPending()) this.#awaited.delete(address);
    else this.#err(`Waiting for ${address} to respond to ${method} /v1/${visibleLine(path)} ...\n`);
  }
}

function responds(settings: ClientSettings): Promise<boolean> {
  const anonymous = { token: undefined, namespace: undefined, wrapTtl: undefined, mfa: [], onRequest: undefined };
  return new ApiClient({ ...settings, ...anonymous, timeoutMs: STATUS_TIMEOUT_MS, retriesMax: 0 })
    .sendRaw({ method: 'GET', path: 'sys/seal-status' })
    .then(Boolean, () => false);
}
