import { AwsEndpoints } from '@coffer/testing/clouds';
import { signedLogin } from './aws-world.fixture.ts';

let aws: AwsEndpoints;

beforeAll(async () => {
  aws = await new AwsEndpoints().open();
  Object.assign(process.env, aws.environment);
});
afterAll(() => aws.close());

it.each([
  [{}, 'https://sts.amazonaws.com/'],
  [{ region: 'eu-west-1' }, 'https://sts.eu-west-1.amazonaws.com/'],
  [{ region: 'auto' }, 'https://sts.ap-south-1.amazonaws.com/'],
])('a login on an instance with %j is signed for %s', async (config, url) => {
  const { iam_request_url: signedUrl, iam_request_headers: headers } = await signedLogin(config);
  expect(atob(String(signedUrl))).toBe(url);
  expect(atob(String(headers))).toContain('Credential=INSTANCE/');
});
