import { CommandError } from '../command-error.ts';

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
const PROTECTED = new RegExp(`^(${PATTERNS.join(' ').replaceAll(' ', '|')})$`, 'is');

/** `ENV=dev` is common. An interactive `sh` would expand any other value, and run that file. */
const isProtected = (name: string, value: string): boolean =>
  PROTECTED.test(name) || (name === 'ENV' && /[^\w-]/.test(value));

/**
 * @param origin what sets the variable
 * @param allowed the names of `-allow-env`
 * @throws CommandError
 */
export function checkAllowed(name: string, value: string, origin: string, allowed: readonly string[]): void {
  if (isProtected(name, value) && !allowed.includes(name))
    throw new CommandError(
      `${origin} sets ${JSON.stringify(name)}, which controls how programs run. ` +
        'If you trust everyone who can change it, name the variable in -allow-env.',
      1,
    );
}
