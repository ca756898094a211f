package record

// storedVersions holds the record version that the store uses for each type; unlisted types use version 0. These
// versions have every field that an image retains, regardless of the versions that the cluster writes. A kraftside
// binary that finds an unknown record version stops using the existing store, so raising a version must be documented
// in charts/kraftside/UPGRADING.md.
var storedVersions = [len(types)]int16{
	TypeRegisterBrokerRecord:  4,
	TypePartitionRecord:       2,
	TypePartitionChangeRecord: 2,
}

// StoredVersion returns the version in which the store keeps records of type t.
func (t Type) StoredVersion() int16 { return storedVersions[t] }
