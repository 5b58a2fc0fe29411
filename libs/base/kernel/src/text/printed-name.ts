/* Reads the names of clients as screens and commands print them. It also runs in browsers. */

/** `ann (userpass)`, with an optional namespace. A subject that could pass for another part is in JSON quotes. */
const SUBJECT_AND_METHOD = /^("(?:[^"\\]|\\["\\])*"|[^()"]+) \(([^()]+)\)(?: in (\S+\/|the root namespace))?$/;
/** What `clientName` puts before the login of a token's creator. */
const CREATED_TOKEN = /^token\S* from /;

/** Whether a login generated this name of an entity. Such a name says nothing to people. */
export const isGeneratedEntityName = (name: string): boolean => /^entity_[\da-f]{8}[\da-f.-]*$/.test(name);

interface Login {
  /** A whole path: empty, or with a trailing slash. Undefined if the name has none. */
  readonly namespace: string | undefined;
  /** Without `auth/`, and with a trailing slash. */
  readonly mount: string;
  readonly subject: string;
}

/** Reads `userpass`, `LDAP at partners/` and `auth/partners/`. */
function mountOf(method: string): string | undefined {
  const path = /^(?:\S+ at |auth\/)(\S+\/)$/.exec(method)?.[1];
  if (path !== undefined) return path;
  return /^[\w-]+$/.test(method) ? `${method.toLowerCase()}/` : undefined;
}

function loginOf(printed: string): Login | undefined {
  const [, quotable, method = '', place] = SUBJECT_AND_METHOD.exec(printed) ?? [];
  if (quotable === undefined || CREATED_TOKEN.test(printed)) return undefined;
  const namespace = place === 'the root namespace' ? '' : place;
  if (isGeneratedEntityName(method)) return { namespace, mount: 'entity/', subject: method };
  const mount = mountOf(method);
  const subject = quotable.startsWith('"') ? quotable.slice(1, -1).replaceAll(/\\(.)/g, '$1') : quotable;
  return mount === undefined ? undefined : { namespace, mount, subject };
}

/**
 * Returns a name in the form `MOUNT/NAME` or `entity/NAME`: `userpass/ann` for `ann (userpass)`. Any other text is left
 * as it is. So is the name of a login outside `seenFrom`, which must not pass for a client of the same name within it.
 * Callers trim what a user has typed: on the server, a name with a space would slip past a policy's parameter rules.
 *
 * @param seenFrom the path of the namespace in which the result is looked up, if that is known
 */
export function qualifiedName(text: string, seenFrom?: string): string {
  const login = loginOf(text);
  if (!login) return text;
  const { namespace, mount, subject } = login;
  if (namespace === undefined) return mount + subject;
  const isWithin = seenFrom === undefined ? namespace !== '' : namespace.startsWith(seenFrom);
  return isWithin ? namespace.slice(seenFrom?.length) + mount + subject : text;
}

/** Returns the path of the namespace that a printed name ends with, if it has one. */
export const namespaceInName = (printed: string): string | undefined =>
  loginOf(printed.replace(CREATED_TOKEN, ''))?.namespace;

/**
 * Returns all names that stand for a client with this printed name, each as `qualifiedName` would return it. A token
 * also has the names of the login that created it.
 */
export function spellingsOf(printed: string): readonly string[] {
  const login = loginOf(printed.replace(CREATED_TOKEN, ''));
  // It may be a token without a login, or already have the form `MOUNT/NAME`.
  if (!login) return [printed, `token/${printed}`, `auth/${printed}`, printed.replaceAll('/', '-')];
  const { namespace = '', mount, subject } = login;
  const displayName = mount.replaceAll('/', '-') + subject;
  const qualified = mount + subject;
  return [printed, subject, qualified, `auth/${qualified}`, namespace + qualified, displayName, `token/${displayName}`];
}

/** Whether the whole of a typed text is a spelling of a printed name. Case is ignored. */
export function isNameOf(printed: string, typed: string): boolean {
  const wanted = qualifiedName(typed).toLowerCase();
  return [qualifiedName(printed), ...spellingsOf(printed)].some((name) => name.toLowerCase() === wanted);
}

/**
 * Whether a filter finds a client: it is a part of the printed name, or the whole of another spelling. So
 * `userpass/ann` finds `ann (userpass)`, but not `anna (userpass)`.
 */
export const matchesName = (printed: string, filter: string): boolean =>
  printed.toLowerCase().includes(filter.trim().toLowerCase()) || isNameOf(printed, filter.trim());
