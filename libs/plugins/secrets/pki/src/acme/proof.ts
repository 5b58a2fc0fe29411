import type { AcmeConfig } from './acme-config.ts';
import type { Identifier } from './identifiers.ts';

/** What a client has to show where its name leads. */
export interface Proof {
  readonly identifier: Identifier;
  readonly token: string;
  /** Of the account's key. */
  readonly thumbprint: string;
}

/** RFC 8555, section 8.1. */
export const authorizationText = ({ token, thumbprint }: Proof): string => `${token}.${thumbprint}`;

/** @throws AcmeProblem where the proof is not there, or not right */
export type ProofCheck = (proof: Proof, config: AcmeConfig, signal: AbortSignal) => Promise<void>;
