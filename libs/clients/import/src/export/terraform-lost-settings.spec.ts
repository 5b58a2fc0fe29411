import type { ExportedObject } from './read-configuration.ts';
import { lostSettings } from './terraform-lost-settings.ts';

it.each([false, 0, '', [], 'on'])('reports a setting that no table knows, also with the value %j', (value) => {
  const settings = { policy: [], cas_required: false, future: value, config: { future: value } };
  const object = { kind: 'sys/policies/acl/', settings } as unknown as ExportedObject;
  expect(lostSettings(object, [{ type: 'policy', id: 'a' }])).toEqual(['config.future', 'future']);
});
