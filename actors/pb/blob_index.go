package pb

// BlobIndexShard returns the entity name of the blob index shard for a content hash, an object name or an
// encrypted file's ID. The space prevents collisions with usernames.
func BlobIndexShard(hex string) string { return "shard " + hex[:1] }
