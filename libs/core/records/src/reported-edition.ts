/**
 * While this record exists, clients see `+ent` in the version, and Terraform's provider sends the settings that it
 * reserves for Vault Enterprise. It is written only at initialization: on a cluster that Terraform already manages, the
 * next apply would overwrite those settings. An import from Vault Community deletes it for the same reason.
 */
export const ENTERPRISE_EDITION_RECORD = 'core/reported-edition';
