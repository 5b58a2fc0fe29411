import { onceForEach, parseUrl } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { itemsOf } from './claims.ts';
import type { Config } from './config.ts';
import type { Role } from './role.ts';

/**
 * An issuer that gives tokens to anybody who opens an account, for any audience that he names. So the audience lets
 * nobody out, and a role has to name its own projects.
 */
interface PublicIssuer {
  readonly label: string;
  readonly url: string;
  /**
   * Claims that name a project or its owner. Of a glob, what stands before the first `*` must name the owner to the
   * end: `repo:acme*` is `repo:acme-evil/…`, too. Null: the claim is one name, and a glob of it is never safe.
   */
  readonly owners: ReadonlyMap<string, RegExp | null>;
}

const PUBLIC_ISSUERS: readonly PublicIssuer[] = [
  {
    // https://docs.github.com/en/actions/reference/security/oidc
    label: 'GitHub Actions',
    url: 'https://token.actions.githubusercontent.com',
    owners: new Map([
      ['sub', /^(?:repo:[^/:]+\/|repository_owner(?:_id)?:[^:]+:|repository_id:[^:]+:|enterprise:[^:]+:)/],
      ['repository', /^[^/]+\//],
      ['repository_id', null],
      ['repository_owner', null],
      ['repository_owner_id', null],
      ['enterprise', null],
      ['enterprise_id', null],
      // Not `job_workflow_ref`: anybody may call a public workflow of somebody else.
      ['workflow_ref', /^[^/]+\//],
    ]),
  },
  {
    // https://docs.gitlab.com/ci/secrets/id_token_authentication/
    label: 'GitLab.com',
    url: 'https://gitlab.com',
    owners: new Map([
      ['sub', /^project_path:[^/:]+\//],
      ['project_path', /^[^/]+\//],
      ['project_id', null],
      ['namespace_path', /^[^/]+\//],
      ['namespace_id', null],
      ['ci_config_ref_uri', /^gitlab\.com\/[^/]+\//],
    ]),
  },
];

/** Claims that are the same for all people who log in to a client, or that each of them can make true. */
const OF_EVERYBODY: ReadonlySet<string> = new Set(['iss', 'aud', 'azp', 'email_verified']);

/** Each login asks, and URLs are dear to parse. */
const publicIssuersOf = onceForEach((config: Config) => PUBLIC_ISSUERS.filter(({ url }) => isFrom(config, url)));

/** The names of the issuers whose roles must bind more than an audience. */
export const PUBLIC_ISSUER_LABELS: readonly string[] = PUBLIC_ISSUERS.map(({ label }) => label);

/** Whether anybody can get a token that is good at the mount. */
export const hasPublicIssuer = (config: Config): boolean => publicIssuersOf(config).length > 0;

/** @throws RequestError for a role that would let in anybody who has an account at the issuer */
export function refuseStrangers(config: Config, role: Pick<Role, 'type' | 'boundSubject' | 'boundClaims'>): void {
  const [issuer] = publicIssuersOf(config);
  // `bound_subject` is one project's, or one person's.
  if (!issuer || role.boundSubject !== '') return;
  const { type, values } = role.boundClaims;
  if (role.type === 'oidc') {
    // People have other claims than jobs, and anybody may log in to a client of somebody else.
    if (Object.entries(values ?? {}).some(([name, bound]) => keepsSomeOut(name, bound, type))) return;
    throw badRequest(
      `the role would admit anyone with an account at ${issuer.label}: set bound_subject, or set bound_claims to one of your groups`,
    );
  }
  const isOwn = Object.entries(values ?? {}).some(([name, bound]) => {
    const owner = issuer.owners.get(name.replace(/^\//, ''));
    if (owner === undefined) return false;
    const items = itemsOf(bound) ?? [];
    return (
      items.length > 0 && items.every((item) => item !== '' && (type === 'string' || namesOwner(String(item), owner)))
    );
  });
  if (isOwn) return;
  throw badRequest(
    `the role would admit anyone with an account at ${issuer.label}, where any user can choose the audience: bind the subject, or one of the claims ${[...issuer.owners.keys()].join(', ')}, to a value that you own (a glob must name the owner before its first *)`,
  );
}

function keepsSomeOut(name: string, bound: unknown, type: Role['boundClaims']['type']): boolean {
  const takesAll = type !== 'string' && itemsOf(bound)?.some((item) => /^\*+$/.test(String(item)));
  return !takesAll && !OF_EVERYBODY.has(name.replace(/^\//, ''));
}

function namesOwner(glob: string, owner: RegExp | null): boolean {
  const star = glob.indexOf('*');
  return star === -1 || (owner !== null && owner.test(glob.slice(0, star)));
}

/** Whether tokens of a public issuer are good here. Its other issuers (of an enterprise) have other names. */
function isFrom({ boundIssuer, discoveryUrl, keySets }: Config, url: string): boolean {
  const host = new URL(url).host;
  if (boundIssuer !== '') return boundIssuer.replace(/\/$/, '') === url;
  return [discoveryUrl, ...keySets.map((place) => place.url)].some((place) => parseUrl(place)?.host === host);
}
