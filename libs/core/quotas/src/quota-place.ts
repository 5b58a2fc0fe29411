/** What a quota is for. Of several that are for a request the most specific one counts. */
export interface QuotaPlace {
  readonly name: string;
  /** '' is the root namespace. */
  readonly namespacePath: string;
  /** The mount that it is for, wherever that moves; '' for a whole namespace. */
  readonly mountAccessor: string;
  /** The path below the mount, without a slash at its end; a `*` there stands for any rest. '' for all of the mount. */
  readonly pathSuffix: string;
  /** Of logins; '' for all requests. */
  readonly role: string;
  /** Of a whole namespace: counts in those below, too, unless these have their own. */
  readonly inheritable: boolean;
  /** Even without `inheritable`, it covers the namespaces that the tenant's own tokens create. */
  readonly coversTenantChildren?: true;
}

/**
 * Only a new quota covers them by default: a stored one may not record whether `inheritable=false` was explicit.
 *
 * @param inheritable as the request sent it
 */
export function childCoverage(
  inheritable: boolean | undefined,
  before: QuotaPlace | undefined,
): Pick<QuotaPlace, 'coversTenantChildren'> {
  return (inheritable ?? (!before || before.coversTenantChildren)) ? { coversTenantChildren: true } : {};
}

/** Whether two quotas are for the same requests: of these there is only one. */
export function isForSame(one: QuotaPlace, other: QuotaPlace): boolean {
  return (
    one.namespacePath === other.namespacePath &&
    one.mountAccessor === other.mountAccessor &&
    one.pathSuffix === other.pathSuffix &&
    one.role === other.role
  );
}
