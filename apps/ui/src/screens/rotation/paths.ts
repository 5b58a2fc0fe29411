/** The API folders of KV rotations. A secret's mount and name follow each. */
export const ROTATION_PATHS = {
  rotations: 'sys/secrets/rotations/',
  rotate: 'sys/secrets/rotate/',
  revokeFormer: 'sys/secrets/revoke-former/',
  dismissFormer: 'sys/secrets/dismiss-former/',
} as const;
