import { AssertionFailure, silentLog } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { RESTORE_MARK, notifyRestored, rotateRestored } from './restoring.ts';

describe('the key of a restored state, on a node that becomes active', () => {
  const said: string[] = [];
  const log: Log = {
    ...silentLog,
    info: (message) => void said.push(`info: ${message}`),
    warn: (message) => void said.push(`warn: ${message}`),
  };
  const rotating = (outcome: Promise<boolean>): Promise<void> => rotateRestored({ rotateRestored: () => outcome }, log);

  beforeEach(() => {
    said.length = 0;
  });

  it('is told of where there is a new one, and only there', async () => {
    await rotating(Promise.resolve(false));
    expect(said).toEqual([]);
    await rotating(Promise.resolve(true));
    expect(said).toEqual(['info: rotated the encryption key after the restore']);
  });

  it('keeps no node from leading, and the log says what to do', async () => {
    await rotating(Promise.reject(new StorageError('epoch-lost', 'another node became active; nothing was written')));
    expect(said).toEqual([expect.stringMatching(/^warn: .*failed to rotate the encryption key.*operator rotate/)]);
  });

  it('does not hide a defect', async () => {
    const defect = new AssertionFailure('a defect');
    await expect(rotating(Promise.reject(defect))).rejects.toBe(defect);
  });
});

it('webhooks are notified of a restore, but not of a promotion or an election', async () => {
  const notified: string[] = [];
  const marks = { restore: RESTORE_MARK[1], promotion: Uint8Array.of(1), election: undefined };
  for (const [name, mark] of Object.entries(marks)) {
    const events = { invalidateWebhooks: () => Promise.resolve(void notified.push(name)) };
    await notifyRestored({ get: () => mark } as never, events, silentLog);
  }
  expect(notified).toEqual(['restore']);
});
