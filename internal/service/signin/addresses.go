package signin

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
	"golang.org/x/text/width"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
)

const (
	// maxAddressBytes is the length of the longest email address that SMTP carries (RFC 5321).
	maxAddressBytes = 254
	// maxTypedAddressBytes limits an address before normalization, when a character can take four bytes.
	maxTypedAddressBytes = 4 * maxAddressBytes
	// atom is RFC 5322's atom without "%" and "!", which some mail servers treat as routes.
	atom = "[\\w#$&'*+/=?^`{|}~-]+"
)

var (
	// emailPattern rejects quoted strings and comments, which a mail server could parse as a different
	// recipient.
	emailPattern = regexp.MustCompile(`^` + atom + `(\.` + atom + `)*@[a-z0-9-]+(\.[a-z0-9-]+)+$`)
	// emailDomains applies nontransitional UTS 46 processing. Like browsers, it allows labels such as
	// "ab--c".
	emailDomains = idna.New(idna.MapForLookup(), idna.BidiRule(), idna.VerifyDNSLength(true), idna.CheckHyphens(false))
)

// address normalizes an email address or a phone number, and returns it with its credential. Codes
// must be sent to the returned form, because that is the form that is hashed.
func (rq *request) address(text string) (string, *pb.Credential, error) {
	if len(text) > maxTypedAddressBytes {
		return "", nil, errSignInAddressTooLong.With(maxAddressBytes)
	}
	if to, ok := normalizeEmail(text); ok {
		label := fmt.Sprintf("%.1s…%.40s", to, to[strings.IndexByte(to, '@'):])
		return to, &pb.Credential{Method: pb.Credential_MAIL, Name: rq.sealed("mail address", to), Label: label}, nil
	}
	if digits, ok := phonenumber.Parse(text); ok {
		to := phonenumber.Format(digits)
		label := phonenumber.Prefix(digits) + "…" + to[len(to)-2:]
		return to, &pb.Credential{Method: pb.Credential_PHONE, Name: rq.Secret.HashPhone(rq.Number, digits), Label: label}, nil
	}
	switch compact := phonenumber.Compact(text); {
	case strings.Contains(compact, "@"):
		return "", nil, errInvalidEmail
	case strings.HasPrefix(compact, "+"):
		return "", nil, errInvalidPhoneNumber
	}
	return "", nil, errInvalidEmailOrPhone
}

func (rq *request) findUser(req *pb.FindUserByAddressRequest) (*pb.FindUserByAddressResponse, error) {
	_, credential, err := rq.address(req.Address)
	if err != nil {
		return nil, err
	}
	found, err := call[*pb.NameHolderResponse](rq, rq.Caller, &pb.IdentifyLoginRequest{Name: credential.Name})
	return &pb.FindUserByAddressResponse{UserId: found.GetUserId()}, err
}

// addressChallenge is like challenge for the results of address. The proof of an email address carries it in
// encrypted form, so that the account can store it once it is verified.
func (rq *request) addressChallenge(to string, c *pb.Credential) *pb.VerifiedProof {
	proof := challenge(c)
	if c.GetMethod() == pb.Credential_MAIL {
		proof.EncryptedEmail = rq.emails.seal(&pb.Ticket{Notes: []string{to}})
	}
	return proof
}

// DecryptEmail returns a stored email address, or "" if the tenant no longer has the key that encrypted it.
func (s *Service) DecryptEmail(number entity.Tenant, encrypted string) string {
	t := s.tenants.Of(s.Tenants.Get(number))
	if t == nil {
		return ""
	}
	return strings.Join(t.emails.open(encrypted).GetNotes(), "")
}

// normalizeEmail returns an address in lower-case ASCII: "ann@xn--bcher-kva.example" for
// "Ann@Bücher.example". It converts full-width characters, and trims spaces and invisible characters
// from the local part and the domain.
func normalizeEmail(text string) (address string, ok bool) {
	blank := func(r rune) bool { return unicode.In(r, unicode.White_Space, unicode.Cf) }
	local, domain, _ := strings.Cut(width.Fold.String(text), "@")
	domain, err := emailDomains.ToASCII(strings.TrimFunc(domain, blank))
	address = strings.TrimFunc(local, blank) + "@" + domain
	return strings.ToLower(address), err == nil && len(address) <= maxAddressBytes && emailPattern.MatchString(address)
}
