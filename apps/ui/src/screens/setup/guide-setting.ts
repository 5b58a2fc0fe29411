import type { FieldSchema } from '../../engines/api-document.ts';
import { settingOf } from '../../engines/setting.ts';
import type { Setting } from '../../engines/setting.ts';

/** An input of a guide that is no field of a single API path. */
export const guideSetting = (label: string, schema: FieldSchema, isRequired = true): Setting => ({
  ...settingOf({ name: '', schema, isRequired }),
  label,
});
