import { trustIn } from './trust.ts';

it('gives root nothing to run that stands in the comment of a key', () => {
  const forms = trustIn("ssh-ed25519 AAAA it's'; touch /tmp/x; echo '\n@cert-authority * ssh-ed25519 BBBB");
  expect(forms['For hosts']?.split('\n')[0]).toBe("echo 'ssh-ed25519 AAAA' > /etc/ssh/trusted-user-ca.pub");
  expect(forms["For users' known_hosts"]).toBe('@cert-authority * ssh-ed25519 AAAA');
});
