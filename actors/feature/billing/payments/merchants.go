package payments

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// WebhookPath is followed by the numbers of the tenant and the bot.
	WebhookPath = "/payments/webhook/"
	// fakeKeyPrefix starts the keys that select the fake provider, on a server that has one.
	fakeKeyPrefix = "sk_test_fake"
	// maxSecretBytes is Stripe's limit for keys and IDs.
	maxSecretBytes = 255

	accountPurpose = "merchant account"
)

var merchants = entity.OneRow[pb.BotMerchant]()

func setProvider(tx *entity.Tx, req *pb.SetPaymentProviderRequest) (*pb.PaymentProviderInfo, error) {
	switch _, err := user.RequireBotOwner(tx); {
	case err != nil:
		return nil, err
	case req.Key == "":
		merchants.Delete(tx)
	case !Enabled(tx):
		return nil, errPaymentsDisabled
	case !isSecret(req.Key, "rk_") && !isSecret(req.Key, "sk_"), req.WebhookSecret != "" && !isSecret(req.WebhookSecret, "whsec_"):
		return nil, errInvalidProviderKey
	default:
		account := &pb.MerchantAccount{Key: req.Key, WebhookSecret: req.WebhookSecret, Fake: strings.HasPrefix(req.Key, fakeKeyPrefix)}
		merchants.Put(tx, &pb.BotMerchant{SealedAccount: sealAccount(tx, account)})
	}
	return providerInfo(tx), nil
}

func isSecret(s, prefix string) bool {
	return strings.HasPrefix(s, prefix) && len(s) <= maxSecretBytes &&
		!strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r >= unicode.MaxASCII })
}

func getProvider(v *entity.View, _ *pb.GetPaymentProviderRequest) (*pb.PaymentProviderInfo, error) {
	if _, err := user.RequireBotOwner(v); err != nil {
		return nil, err
	}
	return providerInfo(v), nil
}

func providerInfo(v entity.Viewer) *pb.PaymentProviderInfo {
	info := &pb.PaymentProviderInfo{Enabled: Enabled(v), Connected: merchants.Has(v), WebhookPath: webhookPath(v.Self())}
	if account, err := requireMerchant(v); err == nil {
		info.Token = providerToken(v, account)
		info.Test = isTest(account)
	}
	return info
}

func webhookPath(bot entity.Ref) string {
	return fmt.Sprintf("%s%d/%d", WebhookPath, bot.Tenant, bot.ID)
}

// providerToken has Telegram's format, because bots look for ":TEST:" in it. It is not a secret. It keeps a
// bot that expects live payments from accepting test cards.
func providerToken(v entity.Viewer, account *pb.MerchantAccount) string {
	if isTest(account) {
		return fmt.Sprint(v.Self().ID, ":TEST:stripe")
	}
	return fmt.Sprint(v.Self().ID, ":LIVE:stripe")
}

func merchant(v *entity.View, _ *pb.MerchantRequest) (*pb.MerchantAccount, error) {
	return requireMerchant(v)
}

// requireMerchant returns the account of this entity's bot, or an error if the bot cannot sell.
func requireMerchant(v entity.Viewer) (*pb.MerchantAccount, error) {
	if _, err := user.RequireBot(v); err != nil || !Enabled(v) {
		return nil, cmp.Or[error](err, errPaymentsDisabled)
	}
	account := &pb.MerchantAccount{Key: fmt.Sprint(fakeKeyPrefix, v.Self().ID), Fake: true}
	if row, ok := merchants.Get(v); ok {
		account = unsealAccount(v, row.SealedAccount)
	}
	if account.Fake && !v.Policy().FakePayments {
		return nil, errNoProvider
	}
	return account, nil
}

func isTest(account *pb.MerchantAccount) bool { return strings.Contains(account.Key, "_test_") }

func providerName(account *pb.MerchantAccount) string {
	if account.Fake {
		return "FakePay"
	}
	return "Stripe"
}

func sealAccount(v entity.Viewer, account *pb.MerchantAccount) []byte {
	data, err := proto.Marshal(account)
	if err != nil {
		panic(err)
	}
	return entity.Seal(v, accountPurpose, data)
}

func unsealAccount(v entity.Viewer, sealed []byte) *pb.MerchantAccount {
	account := &pb.MerchantAccount{}
	if data, ok := entity.Unseal(v, accountPurpose, sealed); !ok || proto.Unmarshal(data, account) != nil {
		panic("payments: a stored account is corrupt")
	}
	return account
}
