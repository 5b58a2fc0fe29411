/* The way to a limit that an operation does not have. */
import { onceForEach } from '@coffer/kernel';
import { NO_SUCH_LIMIT, alternatives, fieldsToUse } from '../fields/ignored-parameter.ts';
import type { KnownField } from '../fields/ignored-parameter.ts';
import { limitsOfKind, sameLimits, similarLimits, subjectOf } from '../fields/limit-subject.ts';
import { protectionOf } from '../fields/protections.ts';
import { limitingObjects, limitsElsewhere, shownPath } from './mount-limits.ts';
import type { PlacedLimit } from './mount-limits.ts';
import { isSharedMount, settableFields, writesObject } from './routed-request.ts';
import type { RoutedRequest } from './routed-request.ts';

/** A remedy with more paths is no longer read. */
const PATHS_SHOWN_MAX = 3;

/** Each of up to 200 parameters of a request asks for them. */
const storedLimits = onceForEach((request: RoutedRequest): readonly PlacedLimit[] =>
  limitsElsewhere(request).filter(({ path }) => writesObject({ path, operation: 'update' })),
);

/** Names the field or path that gives the protection of this name. The nearest and most exact one wins. */
export function limitRemedy(request: RoutedRequest, name: string, known: readonly KnownField[]): string {
  const own = settableFields(known);
  const exact = fieldsToUse(sameLimits(name, own)) ?? conditionRemedy(request, name);
  if (exact !== undefined) return exact;
  // The dry run of another operation says nothing about this one.
  if (protectionOf(name) === 'safety-option') return NO_SUCH_LIMIT;
  const limiting = limitingObjects(request).flatMap(({ limits }) => limits);
  const stored = storedLimits(request);
  return (
    pathsToWrite(request, sameLimits(name, limiting)) ??
    tuningRemedy(request, name) ??
    pathsToWrite(request, sameLimits(name, stored)) ??
    fieldsToUse(similarLimits(name, own)) ??
    pathsToWrite(request, similarLimits(name, limiting)) ??
    accessRemedy(request, name) ??
    fieldsToUse(limitsOfKind(name, own)) ??
    NO_SUCH_LIMIT
  );
}

/** For a delete that names versions: the writes that remove only those. */
export function selectionRemedy(request: RoutedRequest, name: string): string {
  const subject = subjectOf(name).join();
  const removing = limitsElsewhere(request).filter(
    (limit) => limit.path.operations.update?.removes !== undefined && limit.subject.join() === subject,
  );
  return pathsToWrite(request, removing) ?? NO_SUCH_LIMIT;
}

function pathsToWrite(request: RoutedRequest, limits: readonly PlacedLimit[]): string | undefined {
  if (limits.length === 0) return undefined;
  const places = limits.slice(0, PATHS_SHOWN_MAX).map(({ name, path }) => `${name} in ${shownPath(request, path)}`);
  return `set ${alternatives(places)}`;
}

/** Every stored object has conditional writes. */
function conditionRemedy({ path, operation }: RoutedRequest, name: string): string | undefined {
  const isCondition = name === 'cas' || name === 'create_only';
  const changesObject = operation !== 'read' && writesObject({ path, operation: 'update' });
  if (!isCondition || !changesObject || !path.operations.read) return undefined;
  return 'send the X-Coffer-ETag of a read in the header X-Coffer-If-Match';
}

/** The limits that each mount has in its tuning. */
function tuningRemedy({ mount }: RoutedRequest, name: string): string | undefined {
  if (isSharedMount(mount) || mount.prefix === '') return undefined;
  const isAuth = mount.prefix.startsWith('auth/');
  const tunePath = `sys/${isAuth ? '' : 'mounts/'}${mount.prefix}tune`;
  if (name === 'default_lease_ttl' || name === 'max_lease_ttl') return `set ${name} in ${tunePath}`;
  return isAuth && subjectOf(name).includes('lockout') ? `set user_lockout_config in ${tunePath}` : undefined;
}

/** The limits that entities and policies give for every mount. */
function accessRemedy({ mount }: RoutedRequest, name: string): string | undefined {
  const subject = subjectOf(name).join();
  if (subject === 'cidr') return 'set allowed_client_cidrs in the policy that grants the access';
  const isSwitch = subject === 'disabled' || subject === 'enabled';
  return isSwitch && mount.prefix.startsWith('auth/') ? 'set disabled in identity/entity/id/ID' : undefined;
}
