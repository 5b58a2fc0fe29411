/** What an argument or a flag's value names on the server, for shell completion. */
export type NameKind =
  | 'api-path'
  | 'api-folder'
  | 'kv-path'
  | 'kv-folder'
  | 'mount'
  | 'kv-mount'
  | 'pki-mount'
  | 'ssh-mount'
  | 'auth-mount'
  | 'audit-device'
  | 'namespace'
  | 'project'
  | 'project-role'
  | 'policy';
