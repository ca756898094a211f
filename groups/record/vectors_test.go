package record

import (
	"testing"

	"github.com/kraftside/kraftside/internal/protocol/recordgen/vectors"
)

var codec = vectors.Coordinator[Type, Key, Value]{
	NewDecoder: func() vectors.Decoder[Type, Key, Value] { return new(Decoder) },
	AppendKey:  AppendKey, AppendValue: AppendValue, ErrUnknownVersion: ErrUnknownVersion,
}

func TestVectors(t *testing.T) { codec.RequireVectors(t, "group", 244) }
