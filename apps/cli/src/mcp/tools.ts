import { ApiClient, ApiError, findMount } from '@coffer/api-client';

/** Something that an assistant can have done. It hears of secrets, and never what is in them. */
export interface Tool {
  readonly description: string;
  /** Texts that it takes, with what they are. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly required: readonly string[];
  /** @throws ApiError, ConnectionError */
  run(client: ApiClient, sent: Readonly<Record<string, string>>): Promise<object>;
}

/** How long somebody has to open a wrapped answer. */
const WRAP_TTL = '5m';
const FOUND_MAX = 200;

const clean = (path = ''): string => path.replace(/^\/+|\/+$/g, '');

export const TOOLS: Readonly<Record<string, Tool>> = {
  list_secrets: {
    description: 'Lists what lies in a folder of a key-value store. Names that end with a slash are folders.',
    parameters: { path: 'The folder, which begins with the mount: secret/team' },
    required: ['path'],
    async run(client, { path }) {
      const folder = clean(path);
      const { mount, version } = await findMount(client, folder);
      const below = folder.slice(mount.length);
      const place = version === 2 ? `${mount}metadata/${below}` : folder;
      const answer = await client.send({ method: 'LIST', path: clean(place) });
      return { names: answer?.data?.keys ?? [] };
    },
  },
  search_secrets: {
    description: 'Finds secrets in all key-value stores whose path holds a text.',
    parameters: { text: 'The text, in any case' },
    required: ['text'],
    async run(client, { text = '' }) {
      const query = { text, limit: String(FOUND_MAX) };
      const answer = await client.send({ method: 'GET', path: 'sys/secrets/search', query });
      return { paths: answer?.data?.keys ?? [] };
    },
  },
  read_secret: {
    description:
      'Has the server read a secret, or make a credential, and keep the answer. You get a token with which a person or a program opens it once, within five minutes, by the command in the answer. You never see the values: give the token on.',
    parameters: {
      path: 'As a search tells it, without the data/ of the HTTP interface: secret/team/app, database/creds/app, …',
    },
    required: ['path'],
    async run(client, { path }) {
      const asked = clean(path);
      const place = await placeOf(client, asked);
      const wrapping = new ApiClient({ ...client.settings, wrapTtl: WRAP_TTL });
      const answer = await wrapping.send({ method: 'GET', path: place });
      const token = answer?.wrap_info?.token;
      if (!token) return { error: 'There is nothing at this path that can be handed on.' };
      return { wrapping_token: token, good_for: WRAP_TTL, open_with: `coffer unwrap ${token}` };
    },
  },
  explain_access: {
    description: 'Says whether the token may do something at a path, which rule decides, and what would grant it.',
    parameters: {
      path: 'The path, as in the HTTP interface: secret/data/team/app',
      operation: 'read, list, update, …',
    },
    required: ['path'],
    async run(client, { path = '', operation = 'read' }) {
      const answer = await client.send({ method: 'POST', path: 'sys/internal/explain', body: { path, operation } });
      return answer?.data ?? {};
    },
  },
};

/** In version 2 of KV, `data/` is put into the path; also before a `data/`, which is the name of a folder. */
async function placeOf(client: ApiClient, path: string): Promise<string> {
  try {
    const { mount, version } = await findMount(client, path);
    const below = path.slice(mount.length);
    return version === 2 ? `${mount}data/${below}` : path;
  } catch (error) {
    // The mount is none that the token may know, or no store of secrets: the read says what is wrong.
    if (error instanceof ApiError && error.status < 500) return path;
    throw error;
  }
}
