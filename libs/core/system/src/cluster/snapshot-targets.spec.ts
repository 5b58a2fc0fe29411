import { azureTarget, containerUrl } from './snapshot-azure-target.ts';
import type { AzureTarget } from './snapshot-azure-target.ts';
import { googleOrigin, googleTarget } from './snapshot-google-target.ts';
import type { GoogleTarget } from './snapshot-google-target.ts';

describe('azure-blob', () => {
  const GOOD = { azure_container_name: 'backups', azure_account_name: 'bank', azure_account_key: 'a2V5' };
  const MANAGED = { azure_account_key: '', azure_auth_mode: 'managed' };
  const write = (sent: object, before?: AzureTarget): AzureTarget => azureTarget(sent as never, before);

  it.each([
    [{}, 'https://bank.blob.core.windows.net/backups'],
    [{ ...MANAGED, azure_blob_environment: 'AzureChinaCloud' }, 'https://bank.blob.core.chinacloudapi.cn/backups'],
    [{ azure_endpoint: 'bank.blob.example.com' }, 'https://bank.blob.example.com/backups'],
    [{ azure_endpoint: 'http://127.0.0.1:10000' }, 'http://127.0.0.1:10000/bank/backups'],
    [{ azure_endpoint: 'http://127.0.0.1:10000/bank/' }, 'http://127.0.0.1:10000/bank/backups'],
  ])('finds the container of %j', (sent, url) => expect(containerUrl(write({ ...GOOD, ...sent }))).toBe(url));

  it.each([
    [{ azure_container_name: 'a/b' }, 'azure_container_name: expected'],
    [{ azure_account_name: 'example.com/' }, 'azure_account_name: expected'],
    [{ azure_account_key: '' }, 'azure_account_key: expected'],
    [{ azure_auth_mode: 'sas' }, 'azure_auth_mode: expected'],
    [{ azure_auth_mode: 'managed' }, 'requires azure_auth_mode=shared'],
    [{ azure_client_id: 'id' }, 'azure_client_id requires'],
    [{ azure_blob_environment: 'moon' }, 'azure_blob_environment: expected'],
    [{ azure_endpoint: 'https://example.com/?sig=1' }, 'azure_endpoint: expected'],
    [{ ...MANAGED, azure_endpoint: 'bank.blob.core.windows.net.example.com' }, 'only sent to Azure'],
    [{ ...MANAGED, azure_endpoint: 'http://bank.blob.core.windows.net' }, 'only sent to Azure'],
  ])('rejects %j', (sent, message) => expect(() => write({ ...GOOD, ...sent })).toThrow(message));

  it('takes the key from a file that ends in a newline', () => {
    expect(write({ ...GOOD, azure_account_key: 'a2V5\n' }).accountKey).toBe('a2V5');
  });

  it('keeps the key only for the same container and mode', () => {
    const before = write(GOOD);
    expect(write({}, before)).toEqual(before);
    expect(write({ azure_auth_mode: 'managed' }, before).accountKey).toBe('');
    expect(() => write({ azure_endpoint: 'example.com' }, before)).toThrow('must be sent again');
  });
});

describe('google-gcs', () => {
  const KEY = { type: 'service_account', client_email: 'a', private_key_id: 'b', private_key: 'c', token_uri: 'd' };
  const GOOD = { google_gcs_bucket: 'backups', google_service_account_key: JSON.stringify(KEY) };
  const write = (sent: object, before?: GoogleTarget): GoogleTarget => googleTarget(sent as never, before);

  it.each([
    [{ google_service_account_key: '' }, 'https://storage.googleapis.com'],
    [{ google_endpoint: 'gcs:4443', google_disable_tls: true }, 'http://gcs:4443'],
    [{ google_endpoint: 'https://gcs/storage/v1/' }, 'https://gcs'],
  ])('finds the service of %j', (sent, url) => expect(googleOrigin(write({ ...GOOD, ...sent }))).toBe(url));

  it.each([
    [{ google_gcs_bucket: '../b' }, 'google_gcs_bucket: expected'],
    [{ google_service_account_key: '/etc/key.json' }, 'google_service_account_key: expected'],
    [{ google_service_account_key: JSON.stringify({ ...KEY, type: 'external_account' }) }, 'of a service account'],
    [{ google_service_account_key: '', google_endpoint: 'example.com' }, 'only sent to Google'],
    [{ google_endpoint: 'https://gcs/other' }, 'google_endpoint: expected'],
    [{ google_disable_tls: true }, 'requires google_endpoint'],
  ])('rejects %j', (sent, message) => expect(() => write({ ...GOOD, ...sent })).toThrow(message));

  it('keeps the key only for the same bucket and endpoint', () => {
    const before = write(GOOD);
    expect(write({}, before)).toEqual(before);
    expect(() => write({ google_endpoint: 'example.com' }, before)).toThrow('must be sent again');
  });
});
