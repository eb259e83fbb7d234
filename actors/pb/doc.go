// Package pb contains all of Kith's requests, replies, events and table rows. It is generated
// from the .proto files in the feature folders; run make generate after changing one.
//
// The numbers of tables, events and fields are permanent: append new ones, reserve deleted ones,
// and never reuse one. testdata/numbers.golden guards them.
package pb
