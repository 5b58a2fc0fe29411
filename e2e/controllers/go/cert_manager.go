package main

import (
	"encoding/pem"
	"fmt"
	"os"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/cert-manager/cert-manager/pkg/controller"
	signer "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/vault"
	"github.com/cert-manager/cert-manager/pkg/issuer/vault"
	"github.com/cert-manager/cert-manager/pkg/util/pki"
)

func issue(name string) secretData {
	certificate := get[cmv1.Certificate](cmv1.SchemeGroupVersion, "Certificate", name)
	issuer := get[cmv1.Issuer](cmv1.SchemeGroupVersion, "Issuer", certificate.Spec.IssuerRef.Name)
	options := controller.ContextOptions{Kubeconfig: os.Getenv("KUBECONFIG")}
	shared := must(must(controller.NewContextFactory(ctx, options)).Build())

	check(must(vault.NewVault(shared)).Setup(ctx, issuer))
	if ready := issuer.Status.Conditions[0]; ready.Status != "True" {
		check(fmt.Errorf("the issuer is not ready: %s", ready.Message))
	}

	key := must(pki.GeneratePrivateKeyForCertificate(certificate))
	csr := must(pki.EncodeCSR(must(pki.GenerateCSR(certificate)), key))
	request := &cmv1.CertificateRequest{ObjectMeta: certificate.ObjectMeta, Spec: cmv1.CertificateRequestSpec{
		Request:  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}),
		Duration: certificate.Spec.Duration,
	}}
	signed := must(signer.NewVault(shared).Sign(ctx, request, issuer))
	if signed == nil {
		check(fmt.Errorf("the request failed: %s", request.Status.Conditions[0].Message))
	}
	return secretData{"tls.crt": signed.Certificate, "ca.crt": signed.CA, "tls.key": must(pki.EncodePKCS8PrivateKey(key))}
}
