/** Tools that read their settings from variables with this prefix. */
const TOOLS = [
  'CARGO|RUSTUP|CGO|BUNDLER?|GEM|MAVEN|MVNW|GRADLE|ANT|SBT|JAVA|JDK|JVM|DENO|BUN|PNPM|NVM|TS_NODE|COMPOSER',
  'UV|POETRY|PIPENV|PDM|CONDA|PYENV|PYTEST|RBENV|DOTNET|NUGET|MIX|HEX|ERL|ELIXIR|JULIA|CMAKE|PKG_CONFIG',
  'OPENSSL|ANSIBLE|HELM|TF_CLI',
].join('|');

/** The last word of such a tool's setting, if it names code, options, a CA or a server. */
const LAST_WORDS = [
  'HOME|ROOT|PREFIX|CONFIG|RC|LIBS?|LIBRARY|PLUGINS?|PROJECT|OPTIONS|ARGS',
  'PYTHON|INTERPRETER|COMPILER|LINKER|LAUNCHER|RUNNER|WRAPPER|PROVIDERS?|TOOLCHAIN',
  'CERT|CAINFO|CA_BUNDLE|PROXY|REGISTRY|INDEX|MIRROR|CHANNELS',
].join('|');

/** The same for the end of a word, as in `BUNDLE_GEMFILE`. */
const ENDINGS = 'PATHS?|DIR|FILE|OPTS|FLAGS|SERVER|URL';

/**
 * Each of these chooses a program, a CA or where credentials go. With one, the author of a secret could run code on the
 * reader's machine, or redirect the reader's credentials. Case is ignored, as it is by Windows and npm.
 */
const PATTERNS: readonly string[] = [
  // Loaders and the C library. LaunchDarkly's keys also begin with LD_.
  'LD_(?!SDK_|CLIENT_|API_).* DYLD_.* GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES',
  // Where programs and their configuration are found.
  'PATH PATHEXT COMSPEC SYSTEMROOT WINDIR PSMODULEPATH HOME USERPROFILE (LOCAL)?APPDATA XDG_.* KUBECONFIG',
  'COMPOSE_FILE CURL_HOME WGETRC GNUPGHOME KRB5_CONFIG PSQLRC CLOUDSDK_(CONFIG|PYTHON.*)',
  // Shells, and programs that others start.
  'SHELL SHELLOPTS BASHOPTS BASH_.* ZDOTDIR [CF]D?PATH IFS PS[0-4] R?PROMPT[2-4]?',
  'EDITOR VISUAL (MAN)?PAGER BROWSER LESS(OPEN|CLOSE) TAR_OPTIONS RSYNC_RSH',
  '.*_(PAGER|EDITOR|BROWSER|ASKPASS|SHELL|COMMAND|EXTERNAL_DIFF|BIN|(BINARY|EXECUTABLE)(_PATH)?)',
  'GIT_(CONFIG.*|SSH|EXEC_PATH|.*EDITOR|.*DIR|SSL_.*|PROXY_SSL_.*|ALLOW_PROTOCOL|WORK_TREE|.*_DIRECTOR(Y|IES))',
  // Make, and what its built-in rules put into commands.
  'MAKE (GNU)?MAKEFLAGS MAKEFILES \\.SHELLFLAGS (COMPILE|LINK)\\..* CC CXX AR AS CPP FC LD LEX YACC RM',
  '(AR|AS|C|CPP|CXX|F|L|LD|Y)FLAGS LDLIBS LOADLIBES',
  // Runtimes, build tools and package managers.
  `(${TOOLS})_((.*_)?(${LAST_WORDS})|.*(${ENDINGS})|.*(SSL_|TLS_|INSECURE).*)`,
  'NODE_(OPTIONS|PATH|REPL_EXTERNAL_MODULE|COMPILE_CACHE) P?NPM_CONFIG_.* NPM_(NODE_)?EXECPATH',
  'YARN_(?!NPM_AUTH_).* COREPACK_.* PIP_.* UV_(.*INDEX.*|FIND_LINKS) VIRTUAL_ENV',
  'PYTHON(PATH|HOME|STARTUP|WARNINGS|BREAKPOINT|USERBASE|INSPECT|EXECUTABLE|PLATLIBDIR|PYCACHEPREFIX|HTTPSVERIFY)?',
  'PERL5?(OPT|LIB|DB)? PERL_M[BM]_OPT RUBY(OPT|LIB|PATH|SHELL)? GEMRC BUNDLE_(BUILD|LOCAL|MIRROR)__.*',
  'PHPRC PHP_INI_SCAN_DIR LUA_.* R_(HOME|LIBS|PROFILE|ENVIRON).* _JAVA_OPTIONS CLASSPATH',
  'DOTNET_(STARTUP_HOOKS|ADDITIONAL_DEPS|ROOT.*) COR(ECLR)?_PROFILER.* MSBUILD.*PATH.* TF_CLI_ARGS.*',
  'GO(FLAGS|(NO)?PROXY|ROOT|PATH|BIN|AUTH|WORK|TOOLCHAIN|(MOD)?CACHE|CACHEPROG|(NO)?SUMDB|PRIVATE|INSECURE|VCS)',
  'RUST(C.*|FLAGS|DOC(FLAGS)?) CARGO_(BUILD_RUST.*|ENCODED_.*|ALIAS_.*)',
  // Trusted CAs and proxies.
  'OPENSSL_(CONF.*|ENGINES|MODULES) (NIX_)?SSL_CERT_(FILE|DIR) SSLKEYLOGFILE (REQUESTS|CURL|AWS)_CA_BUNDLE',
  'NODE_(EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED) GRPC_DEFAULT_SSL_ROOTS_FILE_PATH (HTTPS?|ALL|GRPC)_PROXY',
  // Where tools send the credentials that the reader already has.
  '(VAULT|BAO)_(.*ADDR|NAMESPACE|TOKEN|HTTP_PROXY|CA.*|SKIP_VERIFY|CONFIG_PATH) COFFER_.*',
  'DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY) AZURE_AUTHORITY_HOST GCE_METADATA_(HOST|ROOT|IP)',
  'AWS_(CONFIG_FILE|SHARED_CREDENTIALS_FILE|ENDPOINT_URL.*|CONTAINER_CREDENTIALS_FULL_URI|EC2_METADATA_SERVICE_ENDPOINT)',
  'CLOUDSDK_(API_ENDPOINT_OVERRIDES_.*|AUTH_TOKEN_HOST|PROXY_.*|CORE_CUSTOM_CA_CERTS_FILE)',
];

const PROTECTED = new RegExp(`^(${PATTERNS.join(' ').replaceAll(' ', '|')})$`, 'is');

/** Whether a secret may set this variable only with the reader's consent. */
export function isProtectedVariable(name: string, value: string): boolean {
  // `ENV=dev` is common. With more than a word, these name a file that an interactive `sh` runs, or that Go reads.
  if (name === 'ENV' || name.toUpperCase() === 'GOENV') return /[^\w-]/.test(value);
  // A number is a payment card's bank identification number, not a binary.
  if (/_BIN$/i.test(name) && /^\d+$/.test(value)) return false;
  return PROTECTED.test(name);
}
