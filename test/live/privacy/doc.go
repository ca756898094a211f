// Package privacy tests with real processes under several UIDs that kraftside's default settings reveal no group name and no
// token to another local user, to the clients of a proxy, or on the network between sidecars. It needs Linux and root.
package privacy
