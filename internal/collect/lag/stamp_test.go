package lag

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTransactionalIDSurvivesAFailedListing(t *testing.T) {
	old := &stamp{offset: 7, note: OpenTransaction, transaction: &Transaction{ID: "writer"}}
	same, later := &stamp{offset: 7, note: OpenTransaction}, &stamp{offset: 9, note: OpenTransaction}
	same.fallBackOn(old)
	later.fallBackOn(old)
	require.Equal(t, old.transaction, same.transaction)
	require.Nil(t, later.transaction, "another transaction blocks that offset")
}
