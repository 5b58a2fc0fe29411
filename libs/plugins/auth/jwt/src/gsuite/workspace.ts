import { readJson } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import type { Claims } from '@coffer/jwt-keys';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { SignJWT } from 'jose';
import { readServiceAccount } from './service-account.ts';
import type { WorkspaceSettings } from './settings.ts';

const TOKEN_URL = 'https://oauth2.googleapis.com/token';
const DIRECTORY_URL = 'https://admin.googleapis.com/admin/directory/v1';
const SCOPES = 'https://www.googleapis.com/auth/admin.directory';
const ASSERTION_SECONDS = 300;
/** An access token is replaced this long before it expires. */
const MARGIN_SECONDS = 60;
/** Pages of groups for one login. */
const PAGES_MAX = 500;

type Json = Readonly<Record<string, unknown>>;

/** The directory of Google Workspace (Admin SDK). Its methods throw RequestError where Google fails. */
export class Workspace {
  readonly settings: WorkspaceSettings;
  readonly #client: HttpClient;
  readonly #mount: MountContext;
  #token: { readonly text: string; readonly untilMs: number } | undefined;

  constructor(settings: WorkspaceSettings, client: HttpClient, mount: MountContext) {
    this.settings = settings;
    this.#client = client;
    this.#mount = mount;
  }

  /** The email addresses of a user's groups, and of the groups above them as far as the settings say. */
  async groupsOf(user: string): Promise<readonly string[]> {
    const { depthMax, domain } = this.settings;
    const found = new Set<string>();
    // Breadth first, so that a group is reached at its least depth.
    const queue = [{ member: user, depth: 0 }];
    let pages = 0;
    for (const { member, depth } of queue) {
      let pageToken = '';
      do {
        if (++pages > PAGES_MAX)
          throw new RequestError('outside-failed', `the groups of a user take more than ${String(PAGES_MAX)} requests`);
        const page = await this.#get('groups', {
          userKey: member,
          ...(domain && { domain }),
          ...(pageToken && { pageToken }),
        });
        for (const email of emailsIn(page)) {
          if (!found.has(email) && depth < depthMax) queue.push({ member: email, depth: depth + 1 });
          found.add(email);
        }
        pageToken = typeof page.nextPageToken === 'string' ? page.nextPageToken : '';
      } while (pageToken !== '');
    }
    return [...found];
  }

  /** The fields of a user's custom schemas, one claim for each schema. */
  async customSchemasOf(user: string): Promise<Claims> {
    const { customSchemas: customFieldMask } = this.settings;
    if (customFieldMask === '') return {};
    const { customSchemas } = await this.#get(`users/${encodeURIComponent(user)}`, {
      projection: 'custom',
      customFieldMask,
    });
    return typeof customSchemas === 'object' ? { ...customSchemas } : {};
  }

  async #get(path: string, query: Readonly<Record<string, string>>): Promise<Json> {
    const url = `${DIRECTORY_URL}/${path}?${new URLSearchParams(query).toString()}`;
    const headers = { authorization: `Bearer ${await this.#accessToken()}` };
    return readJson(await this.#client.send({ url, headers }), 'the Google Workspace directory');
  }

  /** For an assertion that the service account signs (RFC 7523, section 2.1). */
  async #accessToken(): Promise<string> {
    const { clock, system } = this.#mount;
    if (this.#token && clock.monotonicMs() < this.#token.untilMs) return this.#token.text;
    const { serviceAccount, admin, fetchesUserInfo } = this.settings;
    const { email, key } = await readServiceAccount(serviceAccount, system);
    const scope = [`${SCOPES}.group.readonly`, ...(fetchesUserInfo ? [`${SCOPES}.user.readonly`] : [])].join(' ');
    const iat = Math.floor(clock.nowMs() / 1000);
    const claims = {
      iss: email,
      aud: TOKEN_URL,
      scope,
      iat,
      exp: iat + ASSERTION_SECONDS,
      ...(admin && { sub: admin }),
    };
    const assertion = await new SignJWT(claims).setProtectedHeader({ alg: 'RS256', typ: 'JWT' }).sign(key);
    const answer = await this.#client.send({
      idempotent: true,
      url: TOKEN_URL,
      method: 'POST',
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: new URLSearchParams({ grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', assertion }).toString(),
    });
    const { access_token: text, expires_in: seconds } = readJson(answer, "Google's token endpoint");
    if (typeof text !== 'string' || typeof seconds !== 'number')
      throw new RequestError('outside-failed', "Google's token endpoint returned no access token");
    this.#token = { text, untilMs: clock.monotonicMs() + (seconds - MARGIN_SECONDS) * 1000 };
    return text;
  }
}

/** Google leaves the list out where it is empty. */
function emailsIn({ groups }: Json): readonly string[] {
  const listed = (Array.isArray(groups) ? groups : []) as readonly (Json | null)[];
  return listed.map((group) => group?.email).filter((email) => typeof email === 'string');
}
