package premium

import "kith.example/actors/entity"

var errPremiumDisabled = entity.DefineError(entity.Unsupported, "premium_disabled",
	"this server does not offer Premium")
