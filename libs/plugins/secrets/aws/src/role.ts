import { collection } from '@coffer/sdk';

export const CREDENTIAL_TYPES = ['iam_user', 'assumed_role', 'federation_token', 'session_token'] as const;
export type CredentialType = (typeof CREDENTIAL_TYPES)[number];

export const LIST_FIELDS = ['role_arns', 'policy_arns', 'iam_groups', 'iam_tags', 'session_tags'] as const;
type ListField = (typeof LIST_FIELDS)[number];

/** What is made for those who ask, and how long it lives. */
export interface Role {
  readonly credentialType: CredentialType;
  readonly roleArns: readonly string[];
  readonly policyArns: readonly string[];
  /** JSON without blanks; empty for none. */
  readonly policyDocument: string;
  readonly iamGroups: readonly string[];
  readonly iamTags: Readonly<Record<string, string>>;
  readonly sessionTags: Readonly<Record<string, string>>;
  /** In seconds; 0: not given. */
  readonly defaultStsTtl: number;
  readonly maxStsTtl: number;
  readonly userPath: string;
  readonly permissionsBoundaryArn: string;
  readonly externalId: string;
  readonly mfaSerialNumber: string;
  readonly isSharedPerEntity?: boolean;
  /** The fields of `LIST_FIELDS` that no request has set: they read as null, not as empty. */
  readonly unsetFields?: readonly ListField[];
}

export const roles = collection<Role>('role/');

export const NEW_ROLE: Omit<Role, 'credentialType'> = {
  roleArns: [],
  policyArns: [],
  policyDocument: '',
  iamGroups: [],
  iamTags: {},
  sessionTags: {},
  defaultStsTtl: 0,
  maxStsTtl: 0,
  userPath: '',
  permissionsBoundaryArn: '',
  externalId: '',
  mfaSerialNumber: '',
  unsetFields: LIST_FIELDS,
};
