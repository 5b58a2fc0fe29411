import type { ApiResponse, ClientSettings, ResponseCode } from '@coffer/api-client';
import type { FlagValues } from './flags.ts';
import { howToCollect, isMutedWhenHeld } from './held-requests.ts';
import type { Printer } from './output/printer.ts';

export const ACCESS_MAY_REMAIN = 'it is not confirmed that the withdrawn access has ended. The warning says why.';

export const SHARES_UNCERTAIN = 'It is unknown which shares are in force. Keep both the old and the new ones.';
export const BACKUP_NOT_STORED = 'The backup was not stored. Keep the new shares: this output is their only copy.';

const WRAPPED = 'The command needs a response that was wrapped. Run it without -wrap-ttl and VAULT_WRAP_TTL.';

/** The warnings that fail a command after it has printed its result, the gravest first. */
const FAILING_WARNINGS: readonly (readonly [code: ResponseCode, message: string])[] = [
  ['shares-uncertain', SHARES_UNCERTAIN],
  ['backup-not-stored', BACKUP_NOT_STORED],
  ['access-may-remain', `The change was made, but ${ACCESS_MAY_REMAIN}`],
];

/** Their exit code is that of a service or of another program, and their requests are often not their own. */
const LONG_RUNNING: readonly string[] = ['agent', 'proxy', 'mcp', 'run'];

/** These unwrap a response themselves, or print it as it came. */
const HANDLE_WRAPPING: readonly string[] = ['kv get', 'login', 'read', 'debug'];

/** These run while a site is lost or cut off, and judge the state of the sites themselves. */
const isAboutSites = (command: string): boolean => command.startsWith('operator replication ');

/** `-sync=false` accepts a revocation that is only queued, or not confirmed. */
export const waitsForResult = (flags: FlagValues): boolean => flags.boolOr('sync') ?? true;

/** Has the server fail where it owes Vault's clients a success although the work is not done. */
export const confirmationHeaders = (command: string, flags: FlagValues): NonNullable<ClientSettings['headers']> =>
  waitsForResult(flags) && !LONG_RUNNING.includes(command) ? [['X-Coffer-Confirm', 'true']] : [];

/** Watches the responses of one command for a 2xx that does not mean done, so that the command does not exit with 0. */
export class UnfinishedWork {
  readonly #command: string;
  readonly #program: string;
  readonly #print: Printer;
  #awaitsApproval = false;
  readonly #warningCodes = new Set<ResponseCode>();
  #wrapped: { readonly response: ApiResponse; readonly isRead: boolean } | undefined;

  constructor(command: string, program: string, print: Printer) {
    this.#command = command;
    this.#program = program;
    this.#print = print;
  }

  /** The callbacks for a client with these settings. */
  observers({ namespace, wrapTtl }: ClientSettings): Pick<ClientSettings, 'onHeld' | 'onWrapped' | 'onWarningCodes'> {
    return {
      onHeld: (held) => {
        this.#print.held(held.accessor, howToCollect(this.#program, held, namespace));
        if (isMutedWhenHeld(this.#command)) this.#print.mute();
        // A caller that asks for a wrapping token has what it asked for.
        this.#awaitsApproval ||= !wrapTtl;
      },
      onWrapped: (response, { method }) => {
        if (!isMutedWhenHeld(this.#command) || HANDLE_WRAPPING.includes(this.#command)) return;
        // The command would take the missing data for an empty result.
        this.#print.mute();
        this.#wrapped ??= { response, isRead: method === 'GET' || method === 'LIST' };
      },
      onWarningCodes: (codes) => {
        if (isAboutSites(this.#command) || LONG_RUNNING.includes(this.#command)) return;
        for (const code of codes) this.#warningCodes.add(code);
        if (this.#warnedFailure() !== undefined) this.#print.withholdSuccess();
      },
    };
  }

  /** Prints what the command has left unsaid. @param code what it returned @returns the exit code */
  finish(code: number): number {
    if (LONG_RUNNING.includes(this.#command)) return code;
    const print = this.#print;
    // A muted command has taken the wrapping token for its response, so its own code means nothing.
    if (this.#awaitsApproval && (code === 0 || print.isMuted)) return 2;
    print.unmute();
    if (this.#wrapped && !print.hasShownWrapping) {
      const shown = print.secret(this.#wrapped.response);
      if (code !== 0 || this.#wrapped.isRead) return this.#fail(WRAPPED);
      if (shown !== 0) return shown;
    }
    const failure = this.#warnedFailure();
    return code === 0 && failure !== undefined ? this.#fail(failure) : code;
  }

  #warnedFailure(): string | undefined {
    return FAILING_WARNINGS.find(([code]) => this.#warningCodes.has(code))?.[1];
  }

  #fail(reason: string): number {
    this.#print.error(reason);
    return 2;
  }
}
