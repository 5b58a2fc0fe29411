/*
 * The text of a service token. It is made for Gitleaks' stock rule for Vault, which wants `hvs.` and 90 to 120 letters,
 * digits, `_` or `-`. So a namespace's ID follows an underscore, where other IDs have a dot.
 */
import type { Random } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';

/** Gitleaks ignores a token that begins with 24 letters. The digit also tells ours from the envelopes of Vault. */
const START = 'hvs.1';
const RANDOM_CHARACTERS = 89;
/** Gitleaks ignores a finding with these words. */
const IGNORED_BY_GITLEAKS = /false|null$/i;
const SERVICE_TOKEN = new RegExp(`^hvs\\.1[0-9A-Za-z]{${String(RANDOM_CHARACTERS)}}(?:_([0-9A-Za-z]{6}))?$`);

/** In the root namespace. */
export const SERVICE_TOKEN_LENGTH = START.length + RANDOM_CHARACTERS;

/** Returns the text for a new service token of a namespace. */
export function drawServiceToken(random: Random, namespaceId: string = ROOT_NAMESPACE.id): string {
  let drawn = random.base62(RANDOM_CHARACTERS);
  while (IGNORED_BY_GITLEAKS.test(drawn)) drawn = random.base62(RANDOM_CHARACTERS);
  return namespaceId === ROOT_NAMESPACE.id ? START + drawn : `${START}${drawn}_${namespaceId}`;
}

/** Whether a text has the form that `drawServiceToken` returns. Short and imported tokens have other forms. */
export const isDrawnServiceToken = (text: string): boolean => SERVICE_TOKEN.test(text);

/** The namespace ID at the end of such a token. Undefined in the root namespace, and for any other text. */
export const namespaceEndingOfToken = (text: string): string | undefined => SERVICE_TOKEN.exec(text)?.[1];
