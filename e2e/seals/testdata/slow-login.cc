// A PKCS#11 library that passes calls to openCryptoki, and delays each login by LOGIN_MS, as a network would.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <unistd.h>

static CK_FUNCTION_LIST *real, proxy;

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG length) {
  usleep(LOGIN_MS * 1000);
  return real->C_Login(session, user, pin, length);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **list) {
  reinterpret_cast<CK_C_GetFunctionList>(dlsym(dlopen("libopencryptoki.so.0", RTLD_NOW), "C_GetFunctionList"))(&real);
  proxy = *real;
  proxy.C_Login = login;
  *list = &proxy;
  return CKR_OK;
}
