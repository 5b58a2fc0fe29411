/** A mapping adds policies to a login, and one of them may deny. So mappings come before what enables logins. */
const MAPPING = { renamed: { Policies: 'policies', Groups: 'groups' }, restricts: true } as const;
export const GROUPS = { ...MAPPING, what: 'groups', from: 'group/', to: 'groups/' } as const;
export const USERS = { ...MAPPING, what: 'users', from: 'user/', to: 'users/' } as const;
