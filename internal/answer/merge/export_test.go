package merge

// BackfillDetail is for the tests that import package convert, which imports this package.
var BackfillDetail = backfillDetail
