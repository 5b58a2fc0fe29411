/** The endpoints of one of Azure's clouds. */
export interface AzureCloud {
  /** URL of Microsoft Entra ID. */
  readonly authority: string;
  /** URL, like the next. */
  readonly resourceManager: string;
  readonly graph: string;
  /** DNS suffix, like the next. */
  readonly blobDomain: string;
  readonly keyVaultDomain: string;
}

const CLOUDS: Readonly<Record<string, AzureCloud>> = {
  AzurePublicCloud: {
    authority: 'https://login.microsoftonline.com',
    resourceManager: 'https://management.azure.com',
    graph: 'https://graph.microsoft.com',
    blobDomain: 'blob.core.windows.net',
    keyVaultDomain: 'vault.azure.net',
  },
  AzureUSGovernmentCloud: {
    authority: 'https://login.microsoftonline.us',
    resourceManager: 'https://management.usgovcloudapi.net',
    graph: 'https://graph.microsoft.us',
    blobDomain: 'blob.core.usgovcloudapi.net',
    keyVaultDomain: 'vault.usgovcloudapi.net',
  },
  AzureChinaCloud: {
    authority: 'https://login.partner.microsoftonline.cn',
    resourceManager: 'https://management.chinacloudapi.cn',
    graph: 'https://microsoftgraph.chinacloudapi.cn',
    blobDomain: 'blob.core.chinacloudapi.cn',
    keyVaultDomain: 'vault.azure.cn',
  },
};

/** For errors. */
export const AZURE_CLOUD_NAMES: string = Object.keys(CLOUDS).join(', ');

/** @param name in any case; empty for the public cloud */
export function findAzureCloud(name: string): AzureCloud | undefined {
  const wanted = (name || 'AzurePublicCloud').toLowerCase();
  return Object.entries(CLOUDS).find(([each]) => each.toLowerCase() === wanted)?.[1];
}
