// Package jointoken revokes the join token of a Machine when it is no longer needed. k0smotron lets a
// token live for 24 hours or more, and k0s gives its holder the credential of any Node.
package jointoken

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// idAnnotation has the ID of the token, which is its public part. It exists only in the informer cache.
const idAnnotation = "5spot.finos.org/join-token-id"

// kubeconfigLimit is the number of bytes that are read of a token. A tenant can write the Secret.
const kubeconfigLimit = 64 << 10

// StripSecret is childcluster.StripSecret, but keeps the ID of a join token in bootstrap data.
func StripSecret(object any) (any, error) {
	stripped, err := childcluster.StripSecret(object)
	if secret, ok := object.(*corev1.Secret); ok && err == nil {
		id := secret.Annotations[idAnnotation] // an informer may transform an object twice
		if len(secret.Data) > 0 {
			id = idIn(secret.Data[childcluster.SecretKey])
		}
		if id != "" {
			stripped.(*corev1.Secret).Annotations = map[string]string{idAnnotation: id}
		}
	}
	return stripped, err
}

// idIn returns the ID of the token in k0smotron's cloud-config, or "". The token is the first file
// there: a kubeconfig, compressed with gzip and encoded in base64.
func idIn(data []byte) string {
	token := regexp.MustCompile(`H4sI[A-Za-z0-9+/=]+`).Find(data)
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(token)))
	if err != nil {
		return ""
	}
	text, err := io.ReadAll(io.LimitReader(unpacked, kubeconfigLimit))
	if err != nil {
		return ""
	}
	kubeconfig, err := clientcmd.Load(text)
	if err != nil {
		return ""
	}
	user := kubeconfig.AuthInfos["kubelet-bootstrap"]
	if user == nil || !regexp.MustCompile(`^[a-z0-9]{6}\.`).MatchString(user.Token) {
		return ""
	}
	return strings.Clone(user.Token[:6]) // without the secret part in memory
}
