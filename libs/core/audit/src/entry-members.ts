const names = (text: string): readonly string[] => text.split(' ');

/** The members of entries, and theirs, as `EntryFormatter` writes them. */
export const ENTRY_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['time', []],
  ['type', []],
  ['error', []],
  [
    'auth',
    names(
      'accessor actor_entity_id client_name client_token display_name entity_created entity_id identity_policies ' +
        'metadata no_default_policy policies policy_results remaining_uses token_issue_time token_policies ' +
        'token_ttl token_type',
    ),
  ],
  [
    'request',
    names(
      'client_certificate_serial_number client_id client_token client_token_accessor data headers id mount_accessor ' +
        'mount_class mount_point mount_running_version mount_type namespace operation path reason ' +
        'remote_address remote_port wrap_ttl',
    ),
  ],
  [
    'response',
    names(
      'auth data headers mount_accessor mount_class mount_point mount_running_plugin_version mount_type secret ' +
        'warnings wrap_info',
    ),
  ],
  ['events', []],
  ['approval', names('accessor approvers reason')],
  ['origin_namespace_id', []],
  ['forwarded', []],
  ['forwarded_from', []],
]);

/** Vault writes these besides. A rule that leaves them out comes over as it is, and holds. */
export const VAULTS_MEMBERS: ReadonlySet<string> = new Set(
  names(
    'external_namespace_policies mount_is_external_plugin mount_running_sha256 num_uses policy_override redirect ' +
      'replication_cluster request_uri',
  ),
);
