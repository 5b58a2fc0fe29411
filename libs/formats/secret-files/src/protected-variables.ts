/**
 * With one of these, the author of a secret could run code on the reader's machine, or redirect the reader's
 * credentials. Case is ignored, as it is by Windows and npm.
 */
const PATTERNS: readonly string[] = [
  // Loaders and the C library. LaunchDarkly's keys also begin with LD_.
  'LD_(?!SDK_|CLIENT_|API_).* DYLD_.* GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES',
  // Where programs and their configuration are found.
  'PATH PATHEXT COMSPEC SYSTEMROOT WINDIR PSMODULEPATH HOME USERPROFILE (LOCAL)?APPDATA XDG_.* KUBECONFIG',
  // Shells, and programs that others start.
  'SHELL SHELLOPTS BASHOPTS BASH_.* ZDOTDIR [CF]D?PATH IFS PS[0-4] R?PROMPT[2-4]? PROMPT_COMMAND',
  'EDITOR VISUAL (MAN)?PAGER BROWSER LESS(OPEN|CLOSE) (SSH|SUDO)_ASKPASS (GNU)?MAKEFLAGS MAKEFILES CC CXX TAR_OPTIONS',
  'GIT_(CONFIG.*|SSH|.*_COMMAND|ASKPASS|EXEC_PATH|EXTERNAL_DIFF|.*EDITOR|PAGER|.*DIR|SSL_.*)',
  // Runtimes and package managers.
  'NODE_(OPTIONS|PATH|REPL_EXTERNAL_MODULE|COMPILE_CACHE) BUN_OPTIONS P?NPM_CONFIG_.* NPM_(NODE_)?EXECPATH',
  'YARN_(?!NPM_AUTH_).* COREPACK_.* PIP_.* UV_.*INDEX.*',
  'PYTHON(PATH|HOME|STARTUP|WARNINGS|BREAKPOINT|USERBASE|INSPECT|EXECUTABLE|PLATLIBDIR|PYCACHEPREFIX)',
  'PERL5?(OPT|LIB|DB) RUBY(OPT|LIB) GEM_(HOME|PATH) BUNDLE_GEMFILE PHPRC PHP_INI_SCAN_DIR LUA_.* ERL_[AZ]?FLAGS',
  '(_|JDK_)JAVA_OPTIONS JAVA_(TOOL_OPTIONS|HOME) (JAVA|MAVEN|GRADLE)_OPTS CLASSPATH',
  'DOTNET_(STARTUP_HOOKS|ADDITIONAL_DEPS|ROOT) COR(ECLR)?_PROFILER.* GO(FLAGS|PROXY|ROOT) RUST(C.*|FLAGS)',
  // Trusted CAs, proxies and server addresses.
  'OPENSSL_(CONF|ENGINES|MODULES) SSL_CERT_(FILE|DIR) SSLKEYLOGFILE (REQUESTS|CURL|AWS)_CA_BUNDLE (HTTPS?|ALL)_PROXY',
  'NODE_(EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED)',
  '(VAULT|BAO)_(.*ADDR|NAMESPACE|TOKEN|HTTP_PROXY|CA.*|SKIP_VERIFY|CONFIG_PATH) COFFER_.*',
];

/** These name a command, code or a CA, but applications also use some for a word, as in `GOENV=production`. */
const UNLESS_A_WORD: readonly string[] = [
  'CARGO_(BUILD_RUST.*|ENCODED_.*|TARGET_.*_(RUNNER|LINKER|RUSTFLAGS)|ALIAS_.*|.*_PROVIDERS?|HTTP_(PROXY|CAINFO))',
  'RUSTDOC(FLAGS)? RUSTUP_(DIST_SERVER|UPDATE_ROOT) GO(ENV|CACHEPROG) MAVEN_ARGS DENO_CERT BUNDLE_SSL_CA_CERT',
  'CMAKE_.*_LAUNCHER RM MAKE',
];

/** Tools read any setting from a variable with their prefix. Most are harmless, so these only get a warning. */
const FAMILIES: readonly string[] = [
  '(CARGO|RUSTUP|CGO|BUNDLER?|GEM|MAVEN|MVNW|GRADLE|ANT|SBT|JAVA|JDK|JVM|DENO|BUN|PNPM|NVM|TS_NODE|COMPOSER)_.*',
  '(UV|POETRY|PIPENV|PDM|CONDA|PYENV|PYTEST|RBENV|DOTNET|NUGET|MIX|HEX|ERL|ELIXIR|JULIA|CMAKE|PKG_CONFIG)_.*',
  '(GIT|OPENSSL|ANSIBLE|HELM|TF_CLI)_.* (PYTHON|PERL|RUBY|MSBUILD).* R_(HOME|LIBS|PROFILE|ENVIRON).*',
  'GO(PATH|BIN|AUTH|WORK|TOOLCHAIN|(MOD)?CACHE|(NO)?SUMDB|NOPROXY|PRIVATE|INSECURE|VCS) VIRTUAL_ENV GEMRC',
  'DOCKER_(HOST|CONFIG|CERT_PATH) COMPOSE_FILE AWS_CONFIG_FILE CURL_HOME WGETRC GNUPGHOME KRB5_CONFIG RSYNC_RSH',
  'GRPC_DEFAULT_SSL_ROOTS_FILE_PATH NIX_SSL_CERT_FILE AWS_(SHARED_CREDENTIALS_FILE|ENDPOINT_URL.*) PSQLRC',
  // Many tools let a variable name a program that they start.
  '.*_(PAGER|EDITOR|BROWSER|ASKPASS|SHELL|COMMAND|EXTERNAL_DIFF|BIN|(BINARY|EXECUTABLE)(_PATH)?)',
  // Make's built-in rules put these into commands.
  'AR AS CPP FC LD LEX YACC (AR|AS|C|CPP|CXX|F|L|LD|Y)FLAGS LDLIBS LOADLIBES (COMPILE|LINK)\\..* \\.SHELLFLAGS',
];

/** Credentials and descriptions within the families. Bundler names a credential after its host. */
const ORDINARY: readonly string[] = [
  '.*_(TOKENS?|PASS(WORD|PHRASE)?|SECRET|KEY|AUTH|USER(NAME)?|ID|IDENTIFIER|NAME|EMAIL|VERSION|BRANCH|TAG|REF)',
  'BUNDLE_(?!(BUILD|LOCAL|MIRROR)__).*__.* BUNDLE_WITH(OUT)? POETRY_PYPI_TOKEN_.*',
];

const anyOf = (patterns: readonly string[]): RegExp =>
  new RegExp(`^(${patterns.join(' ').replaceAll(' ', '|')})$`, 'is');
const NAMES = {
  refused: anyOf(PATTERNS),
  unlessAWord: anyOf(UNLESS_A_WORD),
  families: anyOf(FAMILIES),
  ordinary: anyOf(ORDINARY),
};

/** What to do if a secret sets this variable without the reader's consent; undefined for an ordinary one. */
export function protectionOf(name: string, value: string): 'refuse' | 'warn' | undefined {
  const isWord = !/[^\w-]/.test(value);
  // `ENV=dev` is common. An interactive `sh` would expand any other value, and run that file.
  if (NAMES.refused.test(name) || (name === 'ENV' && !isWord)) return 'refuse';
  if (NAMES.unlessAWord.test(name)) return isWord ? 'warn' : 'refuse';
  return !isWord && NAMES.families.test(name) && !NAMES.ordinary.test(name) ? 'warn' : undefined;
}
