// The cryptography of a TLS server, with OpenSSL's library. 'openssl speed' would run for a fixed time, not do fixed work.
//   crypto gcm MIB    Encrypts records with AES-256-GCM, and prints the last tag.
//   crypto rsa COUNT  Signs with the key in PEM format on stdin, and prints whether the last signature is valid.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// The guest has the library, but not its headers.
void *EVP_CIPHER_CTX_new(void);
const void *EVP_aes_256_gcm(void);
int EVP_EncryptInit_ex(void *context, const void *cipher, void *engine, const void *key, const void *iv);
int EVP_EncryptUpdate(void *context, void *out, int *out_length, const void *in, int length);
int EVP_EncryptFinal_ex(void *context, void *out, int *out_length);
int EVP_CIPHER_CTX_ctrl(void *context, int type, int length, void *data);
void *PEM_read_PrivateKey(FILE *file, void **key, void *ask_password, void *password);
void *EVP_PKEY_CTX_new(void *key, void *engine);
int EVP_PKEY_sign_init(void *context);
int EVP_PKEY_sign(void *context, void *signature, size_t *length, const void *digest, size_t digest_length);
int EVP_PKEY_verify_init(void *context);
int EVP_PKEY_verify(void *context, const void *signature, size_t length, const void *digest, size_t digest_length);
enum { EVP_CTRL_GCM_GET_TAG = 0x10 };

enum { RECORD_BYTES = 16384, RECORDS_PER_MIB = 64 };

static void require(int result) {
  if (result == 1) return;
  fputs("crypto: a call of OpenSSL has failed\n", stderr);
  exit(1);
}

// Each record is the previous ciphertext, with the previous tag as its IV. So the last tag depends on all the work.
static void encrypt_records(int mib) {
  static unsigned char record[RECORD_BYTES], key[32], tag[16];
  void *context = EVP_CIPHER_CTX_new();
  int length;
  require(EVP_EncryptInit_ex(context, EVP_aes_256_gcm(), NULL, key, NULL));
  for (int i = 0; i < mib * RECORDS_PER_MIB; i++) {
    require(EVP_EncryptInit_ex(context, NULL, NULL, NULL, tag));
    require(EVP_EncryptUpdate(context, record, &length, record, RECORD_BYTES));
    require(EVP_EncryptFinal_ex(context, record, &length));
    require(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, sizeof tag, tag));
  }
  for (size_t i = 0; i < sizeof tag; i++) printf("%02x", tag[i]);
  puts("");
}

static void sign(int count) {
  unsigned char digest[32], signature[512] = {0};
  size_t length = 0;
  void *context = EVP_PKEY_CTX_new(PEM_read_PrivateKey(stdin, NULL, NULL, NULL), NULL);
  require(EVP_PKEY_sign_init(context));
  for (int i = 0; i < count; i++) {
    memcpy(digest, signature, sizeof digest);
    length = sizeof signature;
    require(EVP_PKEY_sign(context, signature, &length, digest, sizeof digest));
  }
  require(EVP_PKEY_verify_init(context));
  require(EVP_PKEY_verify(context, signature, length, digest, sizeof digest));
  printf("signature %d is valid\n", count);
}

int main(int argc, char **argv) {
  if (argc != 3) return 2;
  (strcmp(argv[1], "gcm") == 0 ? encrypt_records : sign)(atoi(argv[2]));
  return 0;
}
