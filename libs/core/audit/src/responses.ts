import { returns, schema } from '@coffer/sdk';

export const deviceShape = {
  path: schema.string('Name of the device, with a trailing slash.'),
  type: schema.string('Type of the device.'),
  description: schema.string('Its description.'),
  local: schema.bool('Whether it was enabled as local.'),
  options: schema.keyValues('Its options.'),
};

export const devicesResponse = returns.data(schema.record('The devices, by path.', deviceShape));

export const hashResponse = returns.data({
  hash: schema.string('The HMAC, as the device logs it.'),
});
