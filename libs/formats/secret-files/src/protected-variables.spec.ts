import { isProtectedVariable } from './protected-variables.ts';

const names = (text: string): string[] => text.trim().split(/\s+/);

it.each(
  names(`
    PATH LD_PRELOAD NODE_OPTIONS CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_RUNNER CARGO_BUILD_RUSTC_WRAPPER CARGO_HOME
    CARGO_REGISTRIES_OWN_INDEX RM MAKE CFLAGS CGO_LDFLAGS MAVEN_ARGS BUNDLE_PATH BUNDLE_MIRROR__ALL GOTOOLCHAIN
    RESTIC_PASSWORD_COMMAND AWS_PAGER KUBE_EDITOR ESBUILD_BINARY_PATH CHROME_BIN PSQLRC PYTEST_PLUGINS UV_PYTHON
    ANSIBLE_VAULT_PASSWORD_FILE TF_CLI_ARGS_plan HELM_KUBEAPISERVER DENO_CERT GRPC_DEFAULT_SSL_ROOTS_FILE_PATH
    DOCKER_HOST docker_host AWS_ENDPOINT_URL AWS_ENDPOINT_URL_STS AWS_CONFIG_FILE AZURE_AUTHORITY_HOST
  `),
)('protects %s, also if its value is one word', (name) => {
  expect(['true', '/tmp/x'].map((value) => isProtectedVariable(name, value))).toEqual([true, true]);
});

it.each(
  names(`
    NPM_TOKEN CARGO_REGISTRY_TOKEN CARGO_TERM_COLOR GOOGLE_APPLICATION_CREDENTIALS BUNDLE_ID BUNDLE_GITHUB__COM
    BUNDLE_WITHOUT COMPOSER_AUTH DOTNET_ENVIRONMENT DOTNET_URLS GIT_SHA GIT_AUTHOR_NAME GIT_REPO_URL JAVA_VERSION
    PYTHONUNBUFFERED MIX_ENV CGO_ENABLED POETRY_PYPI_TOKEN_PYPI AWS_REGION DATABASE_URL PGHOST DB_PATH LD_SDK_KEY
  `),
)('lets %s pass', (name) => {
  expect(isProtectedVariable(name, 'a b/c')).toBe(false);
});

it.each([
  ['ENV', 'production', '$(id)'],
  ['GOENV', 'production', '/tmp/x'],
  ['CARD_BIN', '411111', 'true'],
])('lets %s be %j, but not %j', (name, ordinary, other) => {
  expect([ordinary, other].map((value) => isProtectedVariable(name, value))).toEqual([false, true]);
});
