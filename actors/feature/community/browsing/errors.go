package browsing

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errInvalidFavoritesFolder = entity.DefineError(entity.Invalid, "invalid_favorites_folder",
		"a folder name must be a single line of at most {max} characters")
	errTooManyFavorites = entity.DefineError(entity.TooLarge, "too_many_favorites",
		"you can have at most {limit} favorites; remove some first")
)
