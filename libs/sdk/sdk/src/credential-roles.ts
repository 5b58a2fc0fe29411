/** One kind of role with which a mount issues credentials. The report of unused roles goes by it. */
export interface CredentialRoles {
  /** Each key of the mount's view that begins with this prefix is a role. The rest is its name. */
  readonly records: { readonly prefix: string };
  /** The API path before a role's name, such as `roles/`. */
  readonly folder: string;
  /**
   * Matches the patterns of the paths that use such a role, such as `creds/:name`. Their parameter `role`, `role_name`
   * or `name` names it. A path without one may have used any role of the mount.
   */
  readonly usedBy: RegExp;
}
