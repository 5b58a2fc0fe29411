import { collection, isOpenAddress, openedOf, singleton } from '@coffer/sdk';
import type { MountContext, ReadableView, KeyedLock } from '@coffer/sdk';
import type { Pair } from '@coffer/x509';
import type { ProviderSettings } from './dns/dns-provider.ts';
import { hostAndPort } from './dns/names.ts';

/** One mount. */
export interface Acme {
  readonly mount: MountContext;
  /** Changes of a zone take turns. */
  readonly zones: KeyedLock;
  /** The zones to which a step adds records, or waits to. */
  readonly adding: Set<string>;
}

/** Where the mount may call. */
export interface Config {
  /** Blocks of private addresses; public ones are always allowed. */
  readonly allowedAddresses: readonly string[];
  /** `address:port` of the name server that is asked for aliases and zones; empty for those of the system. */
  readonly resolver: string;
}

/** An account at an authority. */
export interface Account {
  readonly directoryUrl: string;
  /** Empty: the authorities of the system. */
  readonly caBundle: string;
  readonly contact: readonly string[];
  /** Secret: P-256, as PKCS #8 in base64. */
  readonly key: string;
  /** What the authority calls it; empty before it is registered. */
  readonly url: string;
  readonly eabKeyId: string;
}

/** What an operator asks for. */
export interface Wish {
  readonly account: string;
  readonly provider: string;
  readonly domains: readonly string[];
  readonly keyType: 'ec' | 'rsa';
  readonly keyBits: number;
}

/** A certificate that an authority has signed: all that revoking it needs. */
export interface Leaf {
  /** DER in base64. */
  readonly der: string;
  /** Hex with colons. */
  readonly serialNumber: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly revokedMs?: number;
}

/** The certificate that is given out. */
export interface Issued extends Leaf {
  /** Secret: PKCS #8 in base64. */
  readonly key: string;
  readonly keyType: Wish['keyType'];
  readonly domains: readonly string[];
  /** Its issuer first, as DER in base64. */
  readonly chain: readonly string[];
  /** Its name by RFC 9773, section 4.1; empty where it does not name the key of its issuer. */
  readonly renewalId: string;
  readonly receivedMs: number;
}

/** An order under way. The authority knows its state: each step asks, so any node can take the next. */
export interface Order {
  readonly id: string;
  readonly url: string;
  /** Secret. Stored before the authority hears of it: no certificate is made for a key that a crash can lose. */
  readonly pair: Pair;
  readonly begunMs: number;
  /** Where the record of each domain belongs, aliases followed; by the domain without `*.`. */
  readonly places: readonly (readonly [domain: string, name: string])[];
  /** When the records were added. */
  readonly laidMs?: number;
  /** The authority was asked to look at them. */
  readonly isAnswered?: boolean;
}

/** When the next order begins. */
export interface Plan {
  readonly orderMs: number;
  readonly by: 'request' | 'lifetime' | 'authority' | 'retry';
  /** What the authority suggested, and `orderMs` was drawn from. */
  readonly window?: readonly [startMs: number, endMs: number];
  /** Why the authority's suggestion could not be read the last time. */
  readonly windowError?: string;
}

/** A named certificate, from wish to renewal. */
export interface Certificate {
  /** New with each request that changes its course: a step that began before is dropped. */
  readonly course: string;
  readonly wish: Wish;
  readonly issued?: Issued | undefined;
  /** Earlier ones that have not ended, the newest first. Their keys are gone. */
  readonly former: readonly Leaf[];
  readonly order?: Order | undefined;
  /** None: nothing is ordered until somebody asks. */
  readonly plan?: Plan | undefined;
  /** Tries that failed since the last certificate. */
  readonly failures: number;
  readonly lastError?: { readonly text: string; readonly atMs: number } | undefined;
  /** When the last few orders began, the oldest first. */
  readonly orderedMs: readonly number[];
  /** The authority wants no order before. */
  readonly barredUntilMs: number;
}

export const config = singleton<Config>('config');
export const accounts = collection<Account>('account/');
export const providers = collection<ProviderSettings>('provider/');
export const certificates = collection<Certificate>('certificate/');
/** `account/NAME/CERTIFICATE` and `provider/NAME/CERTIFICATE`: what may not be deleted. */
export const uses = collection<true>('use/');

export const writtenConfig = async (view: ReadableView): Promise<Config> =>
  (await config.get(view)) ?? { allowedAddresses: [], resolver: '' };

/** As far as it counts: the root namespace may have closed addresses since, or the mount may have left it. */
export async function configOf({ system, view: newest }: MountContext, view = newest): Promise<Config> {
  const { allowedAddresses: written, resolver } = await writtenConfig(view);
  const allowedAddresses = await openedOf(system, written);
  const isOpen = isOpenAddress(hostAndPort(resolver)?.host ?? '', allowedAddresses);
  return { allowedAddresses, resolver: isOpen ? resolver : '' };
}
