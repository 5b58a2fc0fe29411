import { returns, schema } from '@coffer/sdk';

const issuerShape = {
  issuer_name: schema.string('Name of the issuer.'),
  public_key: schema.string('Its public key, in OpenSSH format.'),
};

export const issuerResponse = returns.data({
  issuer_id: schema.string('ID of the issuer.'),
  ...issuerShape,
  managed_key_id: schema.string('ID of its managed key.').optional(),
  managed_key_name: schema.string('Name of its managed key.').optional(),
});

export const issuerInfoShape = {
  ...schema.partial(issuerShape),
  is_default: schema.bool('Whether it is the default issuer.'),
};

export const defaultResponse = returns.data({
  default: schema.string('ID of the default issuer.'),
});

const signedShape = {
  issuer_id: schema.string('ID of the issuer that signed.'),
  serial_number: schema.string('Serial number, in hex.'),
  signed_key: schema.string('The certificate, in OpenSSH format.'),
};

export const signResponse = returns.data(signedShape);

export const issueResponse = returns.data({
  ...signedShape,
  private_key: schema.string('The private key, in OpenSSH format. It is not stored.'),
  private_key_type: schema.string('Type of the key.'),
});
