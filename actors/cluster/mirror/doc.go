// Package mirror keeps uploaded files on a quorum of a replica set's disks, for clusters without S3.
package mirror
