import { withNewerNames } from './older-token-fields.ts';

describe.each(['ttl', 'max_ttl', 'period', 'num_uses'])('%s beside its newer name', (older) => {
  const newer = `token_${older}`;
  const merged = (sent: object) => withNewerNames(sent as Parameters<typeof withNewerNames>[0]);

  it('is not lifted by 0', () => {
    expect(merged({ [older]: 60, [newer]: 0 })).toMatchObject({ [newer]: 60 });
  });

  it('yields to any other value, and to 0 where it is not sent', () => {
    expect(merged({ [older]: 60, [newer]: 90 })).toMatchObject({ [newer]: 90 });
    expect(merged({ [newer]: 0 })).toMatchObject({ [newer]: 0 });
  });
});
