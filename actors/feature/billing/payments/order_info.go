package payments

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/language"
	"golang.org/x/text/width"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
)

const (
	// maxDetailChars limits each of a buyer's details to about two lines of a shipping label.
	maxDetailChars = 128
	// The lengths of card numbers. See ISO/IEC 7812.
	minCardDigits, maxCardDigits = 13, 19
)

// acceptOrderInfo validates and returns the details that the invoice needs, and drops the others.
func acceptOrderInfo(invoice *pb.Invoice, given *pb.OrderInfo) (*pb.OrderInfo, error) {
	info := &pb.OrderInfo{}
	var nameErr, phoneErr, emailErr, addressErr error
	if invoice.NeedName {
		info.Name = given.GetName()
		nameErr = requireDetail("name", given.GetName())
	}
	if invoice.NeedPhoneNumber {
		info.PhoneNumber, phoneErr = acceptPhone(given.GetPhoneNumber())
	}
	if invoice.NeedEmail {
		info.Email = given.GetEmail()
		emailErr = validateEmail(given.GetEmail())
	}
	if invoice.NeedShippingAddress {
		info.ShippingAddress = given.GetShippingAddress()
		addressErr = validateAddress(given.GetShippingAddress())
	}
	return info, cmp.Or(nameErr, phoneErr, emailErr, addressErr)
}

// acceptPhone returns the number's digits without a plus sign, as bots expect.
func acceptPhone(text string) (string, error) {
	digits, ok := phonenumber.Parse("+" + strings.TrimLeft(text, "+ "))
	if !ok {
		return "", errInvalidPhone
	}
	return strconv.FormatUint(digits, 10), nil
}

func validateEmail(email string) error {
	if err := requireDetail("email", email); err != nil {
		return err
	}
	if name, domain, _ := strings.Cut(email, "@"); name == "" || !strings.Contains(domain, ".") || strings.ContainsFunc(email, unicode.IsSpace) {
		return entity.ErrFieldInvalid.With("email", "must be an email address")
	}
	return nil
}

func validateAddress(a *pb.ShippingAddress) error {
	if a == nil {
		return entity.ErrFieldRequired.With("shipping_address")
	}
	if region, err := language.ParseRegion(a.CountryCode); err != nil || !region.IsCountry() || region.String() != a.CountryCode {
		return entity.ErrFieldInvalid.With("country_code", "must be an ISO 3166-1 alpha-2 code, such as DE")
	}
	return cmp.Or(
		requireDetail("city", a.City), requireDetail("street_line1", a.StreetLine1),
		validateDetail("street_line2", a.StreetLine2), validateDetail("state", a.State), validateDetail("post_code", a.PostCode),
	)
}

func requireDetail(field, text string) error {
	if strings.TrimSpace(text) == "" {
		return entity.ErrFieldRequired.With(field)
	}
	return validateDetail(field, text)
}

func validateDetail(field, text string) error {
	if err := conversation.ValidateTextField(field, text, maxDetailChars); err != nil {
		return err
	}
	if hasCardNumber(text) {
		return errCardNumber
	}
	return nil
}

// hasCardNumber reports whether consecutive groups of digits in text form a card number. Only a letter or a
// comma ends a sequence of groups.
func hasCardNumber(text string) bool {
	for run := range strings.FieldsFuncSeq(width.Fold.String(text), func(r rune) bool { return unicode.IsLetter(r) || r == ',' }) {
		groups := strings.FieldsFunc(run, func(r rune) bool { return r < '0' || r > '9' })
		for first := range groups {
			digits := ""
			for _, group := range groups[first:] {
				digits += group
				if isCardNumber(digits) {
					return true
				}
			}
		}
	}
	return false
}

// isCardNumber checks the length, the first digit of the card networks, and the Luhn checksum.
func isCardNumber(digits string) bool {
	if len(digits) < minCardDigits || len(digits) > maxCardDigits || digits[0] < '2' || digits[0] > '6' {
		return false
	}
	sum, factor := 0, 1
	for _, digit := range slices.Backward([]byte(digits)) {
		n := int(digit-'0') * factor
		sum = sum + n/10 + n%10
		factor = 3 - factor
	}
	return sum%10 == 0
}
