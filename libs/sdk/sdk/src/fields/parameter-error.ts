import type { Detail } from '../details.ts';
import { RequestError } from '../errors.ts';
import type { JsonObject } from '../request.ts';

/** What a mount has stored, as far as it limits a request. For a login, the TTLs are those of its token. */
export interface MountLimits {
  readonly defaultTtlSeconds: number;
  /** 0 for a token that can be renewed without end. */
  readonly maxTtlSeconds: number;
  /** The data that a read returns, of a path below the mount. Undefined if there is no such object. */
  read(relativePath: string): Promise<JsonObject | undefined>;
}

/** One reason to reject a request. It shows no value of the request. */
export interface ParameterFault {
  /** The name as it was sent. Empty for a fault of the whole request. */
  readonly field: string;
  /** What to do instead, such as `use default_ttl`. */
  readonly remedy: string;
  /** The text for the client, which includes the other two. */
  readonly message: string;
  /** Present if the mount, a role or a default may already give the limit. The parameter then only warns. */
  readonly isHarmless?: (limits: MountLimits) => Promise<boolean>;
}

/** The error for all faults in the parameters of a request, with one line for each. */
export class ParameterError extends RequestError {
  readonly faults: readonly ParameterFault[];

  /** @param faults at least one */
  constructor(faults: readonly ParameterFault[], detail?: Detail, texts = faults.map(({ message }) => message)) {
    super('bad-request', texts, { detail });
    this.faults = faults;
  }
}

/** The error for a request whose protections would be ignored. @param faults at least one */
export function protectionError(faults: readonly ParameterFault[], detail?: Detail): ParameterError {
  const texts = [...new Set(faults.map(({ message }) => message))];
  return new ParameterError(faults, detail, texts.with(-1, `${texts.at(-1) ?? ''}; nothing was changed`));
}

/** A fault whose message is `PROBLEM: REMEDY`. */
export const parameterFault = (field: string, problem: string, remedy: string): ParameterFault => ({
  field,
  remedy,
  message: `${problem}: ${remedy}`,
});
