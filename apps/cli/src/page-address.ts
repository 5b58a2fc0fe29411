import { findMount } from '@coffer/api-client';
import type { CommandContext } from './command.ts';
import { UsageError } from './flags.ts';

/** What a page of a browser shows, as commands take it. */
export interface ShownPath {
  /** Of a secret as `kv get` takes it: its mount, and its path there. */
  readonly path: string;
  readonly isSecret: boolean;
  /** The server of the page: `http://127.0.0.1:8200`. */
  readonly origin: string;
  /** `team/app`, or '' for the root; undefined for the API, and for a page URL that names none. */
  readonly namespace: string | undefined;
}

type Kind = 'secret' | 'policy' | 'engine' | 'api';

/** The API, the pages of the web interface, then those of Vault, which people have in their notes. */
const PAGES: readonly (readonly [RegExp, Kind])[] = [
  [/^\/v1\/(.+)$/, 'api'],
  [/^\/ui\/secret\/(.+)$/, 'secret'],
  [/^\/ui\/policies\/(.+)$/, 'policy'],
  [/^\/ui\/engine\/(.+)$/, 'engine'],
  // The path is one part there, with its slashes encoded, and the name of a tab may follow.
  [/^\/ui\/vault\/secrets\/([^/]+)\/kv\/(?!list\/)([^/]+)/, 'secret'],
  [/^\/ui\/vault\/secrets\/([^/]+)\/(?:kv\/list|list|show|edit)\/(.+)$/, 'secret'],
  [/^\/ui\/vault\/policy\/acl\/([^/]+)/, 'policy'],
];

/** What an engine's page shows of it: `roles/{name}` and `web` are `roles/web`; a folder where nothing is named. */
function belowEngine({ searchParams }: URL): string {
  const at = searchParams.get('at') ?? '';
  // All paths of an engine beside the page of its own.
  const template = at === 'all' ? '' : at;
  const name = searchParams.get('name') ?? '';
  return template.replace(/\{[^{}]+\}$/, () => name).replace(/\/?(\{.*)?$/, '');
}

const decoded = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new UsageError(`The URL is truncated or malformed: "${text}" is not percent-encoded`);
  }
};

/** The root is named `root`, or by no name. */
const barely = (namespace: string): string =>
  namespace
    .trim()
    .replace(/^\/+|\/+$/g, '')
    .replace(/^root$/, '');

/**
 * Takes the address of a page, or of the API, for the path that it shows.
 *
 * @returns undefined for what is no address
 * @throws UsageError for a page that shows no path
 */
export function shownPath(argument: string): ShownPath | undefined {
  const text = argument.trim();
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  const { origin, pathname, searchParams } = url;
  const page = {
    origin,
    namespace:
      pathname.startsWith('/ui/vault/') || (pathname.startsWith('/ui/') && searchParams.has('namespace'))
        ? barely(searchParams.get('namespace') ?? '')
        : undefined,
  };
  for (const [pattern, kind] of PAGES) {
    const found = pattern.exec(pathname);
    if (!found) continue;
    const path = found
      .slice(1)
      .map((part) => decoded(part).replace(/\/$/, ''))
      .join('/');
    if (kind === 'policy') return { path: `sys/policies/acl/${path}`, isSecret: false, ...page };
    const below = kind === 'engine' ? belowEngine(url) : '';
    return { path: below === '' ? path : `${path}/${below}`, isSecret: kind === 'secret', ...page };
  }
  throw new UsageError(
    `${origin}${pathname} does not identify an API path: expected the URL of a secret, a policy or an engine, or one under /v1/`,
  );
}

/**
 * As `shownPath`; where the page is of another server than the one that is asked, it says so.
 *
 * @throws UsageError also for a page of another namespace: the same path is another secret there
 */
export function shownHere({ client, print }: CommandContext, argument: string): ShownPath | undefined {
  const shown = shownPath(argument);
  if (!shown) return undefined;
  const { address, namespace = '' } = client.settings;
  if (shown.namespace !== undefined && shown.namespace !== barely(namespace))
    throw new UsageError(
      `The URL is in the namespace "${shown.namespace || 'root'}", and this command uses ` +
        `"${barely(namespace) || 'root'}": expected -namespace=${shown.namespace || 'root'}`,
    );
  if (!URL.canParse(address) || new URL(address).origin !== shown.origin)
    // The token goes to no server that a link names.
    print.error(`Sending the request to ${address}, not ${shown.origin}: only the path of the URL is used`);
  return shown;
}

/**
 * The path that a request goes to: of an address what it shows, all else as it is.
 *
 * @param part where a store that keeps versions has what is asked for
 * @throws UsageError, ApiError, ConnectionError
 */
export async function requestPath(
  context: CommandContext,
  argument: string,
  part: 'data' | 'metadata' = 'data',
): Promise<string> {
  const shown = shownHere(context, argument);
  if (!shown?.isSecret) return shown?.path ?? argument;
  const { mount, version } = await findMount(context.probe, shown.path);
  return version === 2 ? `${mount}${part}/${shown.path.slice(mount.length)}` : shown.path;
}
