import { returns, schema } from '@coffer/sdk';

export const codeResponse = returns.data({
  code: schema.string('The current code.'),
});

export const validationResponse = returns.data({
  valid: schema.bool('Whether the code is valid.'),
});

export const keyResponse = returns.data({
  account_name: schema.string('Name of the account.'),
  algorithm: schema.string('Hash algorithm.'),
  digits: schema.int('Number of digits in a code.'),
  issuer: schema.string('Name of the issuer.'),
  period: schema.int('Seconds for which a code is valid.'),
});

export const generatedResponse = returns.data(
  {
    url: schema.string('The `otpauth` URL of a generated key.'),
    barcode: schema.string('The URL as a QR code: a PNG in base64.').optional(),
  },
  { optional: true },
);
