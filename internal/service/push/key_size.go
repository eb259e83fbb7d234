package push

import (
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"math/big"
)

// maxRSABits is twice the size of the keys that Google issues.
const maxRSABits = 4096

// checkKeySize rejects an oversized RSA private key in PEM format. Call it before parsing a key from an app's developer:
// crypto/x509 computes missing CRT values before it validates a key, which takes minutes with a large prime.
// Other input is left to the parser. See RFC 5208 §5 and RFC 8017 §A.1.2.
func checkKeySize(text []byte) error {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil
	}
	var pkcs8 struct {
		Version, Algorithm asn1.RawValue
		Key                []byte
	}
	if _, err := asn1.Unmarshal(block.Bytes, &pkcs8); err == nil {
		block.Bytes = pkcs8.Key
	}
	var key struct{ Version, N, E, D, P, Q *big.Int }
	if _, err := asn1.Unmarshal(block.Bytes, &key); err == nil && max(key.N.BitLen(), key.D.BitLen(), 2*key.P.BitLen(), 2*key.Q.BitLen()) > maxRSABits {
		return fmt.Errorf("the key must not exceed %d bits", maxRSABits)
	}
	return nil
}
