import { ApiError } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';
import { resourcesOf } from './api-document.ts';
import type { ApiDocument, Resource } from './api-document.ts';
import { askDeclared } from './ask-declared.ts';
import type { Responses } from '@coffer/api-types';

/** What somebody would get by a login. */
export interface Trial {
  readonly policies: readonly string[];
  /** Undefined: the session may not see them. */
  readonly groups: readonly string[] | undefined;
  /** In seconds; 0: a session would not end. */
  readonly lasts: number;
  /** The login is right, and wants a code besides. Nothing more is known then. */
  readonly wantsFactor: boolean;
}

type Answer = Partial<Responses['POST auth/{userpass}/login/{username}']>;

/** The ways into a mount that need no more than what somebody types. @param mount `auth/ldap/` */
export const loginsOf = (document: ApiDocument, mount: string): readonly Resource[] =>
  resourcesOf(document, mount).filter(({ template, canWrite }) => canWrite && /^login(\/\{\w+\})?$/.test(template));

/** Of these the browser, and no form, has what lets somebody in. */
const BY_BROWSER: ReadonlySet<string> = new Set(['passkey', 'kerberos', 'oidc', 'token']);

/** @param path `auth/ldap/` */
export const canTryLogin = (path: string, type: string): boolean => path.startsWith('auth/') && !BY_BROWSER.has(type);

/** @returns undefined for who may not ask */
async function groupsOf(entityId: string): Promise<readonly string[] | undefined> {
  if (entityId === '') return [];
  try {
    const entity = await askData('GET identity/entity/id/{id}', { id: entityId });
    const groups = (entity.group_ids ?? []).map((id) => askData('GET identity/group/id/{id}', { id }));
    return (await Promise.all(groups)).map(({ name }) => name).sort();
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return undefined;
    throw error;
  }
}

/** Logs in, without a session that stays: the server ends it before it answers. @throws ApiError */
export async function tryLogin(path: string, body: Readonly<Record<string, unknown>>): Promise<Trial> {
  const answer = await askDeclared<Answer>('POST', path, body, 'try');
  const { policies, entity_id: entityId = '', lease_duration: lasts = 0, mfa_requirement: factor } = answer?.auth ?? {};
  const wantsFactor = Boolean(factor);
  return { policies: policies ?? [], groups: wantsFactor ? [] : await groupsOf(entityId), lasts, wantsFactor };
}
