import { copiesOfSecret } from './copy-as.ts';

const mount = { path: 'secret/', type: 'kv', description: '', options: { version: '2' } };
Object.assign(globalThis, { localStorage: { getItem: () => '' } });

it('names the secret in each form', () => {
  const copies = copiesOfSecret({ mount, path: 'prod/shop/stripe' });
  expect(copies['Command line']).toBe('coffer kv get -mount=secret prod/shop/stripe');
  expect(copies.curl).toContain('/v1/secret/data/prod/shop/stripe"');
  expect(copies.Policy).toContain('path "secret/data/prod/shop/stripe"');
  expect(copiesOfSecret({ mount, path: '${x}/1' }).Terraform).toContain(
    '"vault_kv_secret_v2" "_1" {\n  mount = "secret"\n  name  = "$${x}/1"',
  );
});
