// A PKCS#11 library that passes calls to SoftHSM, with the behaviour of another token that PROXY_MODE names.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>

static CK_FUNCTION_LIST *real, proxy;

static bool is(const char *mode) { return !strcmp(getenv("PROXY_MODE"), mode); }

static CK_RV openSession(CK_SLOT_ID slot, CK_FLAGS flags, void *data, CK_NOTIFY notify, CK_SESSION_HANDLE *session) {
  if (is("read-write") && !(flags & CKF_RW_SESSION)) return CKR_FUNCTION_FAILED;
  return real->C_OpenSession(slot, flags, data, notify, session);
}

static CK_RV getTokenInfo(CK_SLOT_ID slot, CK_TOKEN_INFO *info) {
  CK_RV result = real->C_GetTokenInfo(slot, info);
  if (!access(getenv("PROXY_FINAL_TRY"), F_OK))
    info->flags = (info->flags & ~CKF_USER_PIN_COUNT_LOW) | CKF_USER_PIN_FINAL_TRY;
  return result;
}

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG length) {
  FILE *logins = fopen(getenv("PROXY_LOGINS"), "a");
  fprintf(logins, "%lu", user);
  fclose(logins);
  if (is("changed-pin") && user == CKU_CONTEXT_SPECIFIC) return CKR_PIN_INCORRECT;
  return real->C_Login(session, user, pin, length);
}

static CK_RV createObject(CK_SESSION_HANDLE session, CK_ATTRIBUTE *attributes, CK_ULONG count, CK_OBJECT_HANDLE *made) {
  return is("no-public-objects") ? CKR_USER_NOT_LOGGED_IN : real->C_CreateObject(session, attributes, count, made);
}

static CK_RV destroyObject(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object) {
  return is("no-destroy") ? CKR_FUNCTION_NOT_SUPPORTED : real->C_DestroyObject(session, object);
}

static CK_RV findObjects(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE *found, CK_ULONG most, CK_ULONG *count) {
  return real->C_FindObjects(session, found, is("one-object") ? 1 : most, count);
}

static CK_RV getAttribute(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *wanted, CK_ULONG count) {
  CK_OBJECT_CLASS objectClass = 0;
  CK_ATTRIBUTE ofClass = {CKA_CLASS, &objectClass, sizeof objectClass};
  real->C_GetAttributeValue(session, object, &ofClass, 1);
  bool isOptional = wanted->type == CKA_PUBLIC_EXPONENT || wanted->type == CKA_ALWAYS_AUTHENTICATE;
  if (is("few-attributes") && isOptional && objectClass == CKO_PRIVATE_KEY) return CKR_ATTRIBUTE_TYPE_INVALID;
  return real->C_GetAttributeValue(session, object, wanted, count);
}

static CK_RV encryptInit(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
  if (is("crash")) raise(SIGKILL);
  if (is("generated-iv") || is("zero-iv")) {
    CK_BYTE zero[12] = {}, *iv = *static_cast<CK_BYTE **>(mechanism->pParameter);
    if (memcmp(iv, zero, sizeof zero)) return CKR_MECHANISM_PARAM_INVALID;
    if (is("generated-iv")) real->C_GenerateRandom(session, iv, sizeof zero);
  }
  return real->C_EncryptInit(session, mechanism, key);
}

static CK_RV generateKeyPair(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_ATTRIBUTE *ofPublic,
                             CK_ULONG publicCount, CK_ATTRIBUTE *ofPrivate, CK_ULONG privateCount,
                             CK_OBJECT_HANDLE *publicKey, CK_OBJECT_HANDLE *privateKey) {
  if (is("strict-template")) {
    printf("checking the template\n");
    std::cerr << "unsupported attribute " << CKA_UNWRAP << std::endl;
    return CKR_GENERAL_ERROR;
  }
  for (CK_ULONG i = 0; is("no-session-objects") && i < privateCount; i++)
    if (ofPrivate[i].type == CKA_TOKEN) *static_cast<CK_BBOOL *>(ofPrivate[i].pValue) = CK_TRUE;
  return real->C_GenerateKeyPair(session, mechanism, ofPublic, publicCount, ofPrivate, privateCount, publicKey,
                                 privateKey);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *data, CK_ULONG length, CK_BYTE *output, CK_ULONG *outputLength) {
  if (is("wrong-signature")) data[length - 1] ^= 1;
  return real->C_Sign(session, data, length, output, outputLength);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **list) {
  // With RTLD_DEEPBIND, these are null and uninitialized.
  if (!environ || !(std::cerr << "")) return CKR_GENERAL_ERROR;
  reinterpret_cast<CK_C_GetFunctionList>(dlsym(dlopen(TARGET, RTLD_NOW), "C_GetFunctionList"))(&real);
  proxy = *real;
  proxy.C_OpenSession = openSession;
  proxy.C_GetTokenInfo = getTokenInfo;
  proxy.C_Login = login;
  proxy.C_CreateObject = createObject;
  proxy.C_DestroyObject = destroyObject;
  proxy.C_FindObjects = findObjects;
  proxy.C_GetAttributeValue = getAttribute;
  proxy.C_EncryptInit = encryptInit;
  proxy.C_GenerateKeyPair = generateKeyPair;
  proxy.C_Sign = sign;
  *list = &proxy;
  return CKR_OK;
}
