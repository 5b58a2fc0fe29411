import type { ManagedKeyProviders } from '@coffer/sdk';
import type { KmsLibraries } from './pkcs11/messages.ts';

/** Each provider is loaded at first use. */
export const managedKeyProviders =
  (libraries: KmsLibraries = {}): ManagedKeyProviders =>
  async (type, settings, nodeIdentity) => {
    switch (type) {
      case 'pkcs11':
        return (await import('./pkcs11/pkcs11.signer.ts')).pkcs11Signer(settings, libraries);
      case 'awskms':
        return (await import('./awskms/awskms.signer.ts')).awsSigner(settings, nodeIdentity);
      case 'azurekeyvault':
        return (await import('./azurekeyvault/azurekeyvault.signer.ts')).azureSigner(settings, nodeIdentity);
      case 'gcpckms':
        return (await import('./gcpckms/gcpckms.signer.ts')).googleSigner(settings, nodeIdentity);
    }
  };
