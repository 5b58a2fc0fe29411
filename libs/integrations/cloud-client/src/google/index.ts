export { parseCredentials } from './credentials-file.ts';
export type { CredentialsFile } from './credentials-file.ts';
export { CLOUD_PLATFORM, federatedAccess, fileAccess, metadataUrl, readCredentials } from './google-access.ts';
export type { GoogleService } from './google-access.ts';
export { configuredAccount, googleMountAccess } from './mount-access.ts';
export type { GoogleMountSettings } from './mount-access.ts';
export { googleAccess, machineProject, serverAccount } from './credential-chain.ts';
export type { GoogleAccess } from './credential-chain.ts';
