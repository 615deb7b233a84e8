// An index agrees with its records after every log entry, while it is built and
// afterwards, and finds what a look at all records finds.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/query/condition.h"
#include "engine/query/parser.h"
#include "engine/replica/audit/index_audit.h"
#include "engine/replica/state/index_state.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/txn/record.h"
#include "engine/txn/step.h"
#include "tests/engine/replica/parts_fixture.h"

namespace wringer::replica {
namespace {

using query::IndexCommand;
using wire::OpKind;

class IndexTest : public ::testing::Test {
 protected:
  IndexTest() {
    ReplicaOptions options;
    options.engine.journal = false;
    replica_ = std::make_unique<ApplierRig>(&node_, options);
    replica_->Write(OpKind::kRegisterSession, ++seq_, "", "");
  }
  ~IndexTest() override { node_.Kill(); }

  query::IndexResult Order(IndexCommand::Kind kind, const std::string& name,
                           const std::string& field = "") {
    std::string step;
    txn::EncodeStep(
        {.kind = txn::Step::Kind::kIndex,
         .txns = {},
         .index_command = query::EncodeIndexCommand(
             {.kind = kind,
              .spec = {.name = name, .prefix = "k", .field = field}})},
        &step);
    replica_->Write(OpKind::kTxn, ++seq_, "", step);
    query::IndexResult answer;
    EXPECT_TRUE(query::DecodeIndexResult(
                    replica_->host.executed.back().second.value, &answer)
                    .ok());
    return answer;
  }

  // Changes a few records: sets, deletes, replaces by strings.
  void Change(std::uint64_t keys) {
    txn::Batch batch;
    for (int i = 0; i < 5; ++i) {
      txn::Op& op = batch.ops.emplace_back();
      op.op = OpId{1'000'000 + ++seq_};
      op.key =
          absl::StrCat(draw_.Below(20) == 0 ? "x" : "k", draw_.Below(keys));
      op.kind =
          draw_.Below(5) == 0 ? txn::Op::Kind::kDelete : txn::Op::Kind::kPut;
      if (op.kind == txn::Op::Kind::kDelete) continue;
      op.is_record = draw_.Below(6) != 0;
      op.value = op.is_record ? Record() : "text";
    }
    std::string bytes;
    txn::EncodeBatch(batch, &bytes);
    replica_->Write(OpKind::kBatch, ++seq_, "", bytes);
  }

  std::string Record() {
    txn::Fields fields = {{"other", "1"}};
    const std::string texts[] = {"",
                                 "7",
                                 "-7",
                                 "7.5",
                                 "07",
                                 "Oslo",
                                 "Oslo 2",
                                 std::string("a\0b", 3),
                                 std::string(99, 'z')};
    if (draw_.Below(8) != 0) fields["f"] = texts[draw_.Below(std::size(texts))];
    return txn::EncodeRecord(fields);
  }

  void ExpectSound() {
    node_.Run([&] {
      const auto view = replica_->engine.NewReadView();
      const absl::Status sound = AuditIndexes(&replica_->engine, view.get());
      EXPECT_TRUE(sound.ok()) << sound;
    });
  }

  // Compares the candidates of the index with all records.
  void ExpectFinds(const std::string& where) {
    const auto query = query::Parse(absl::StrCat("scan k* where ", where));
    ASSERT_TRUE(query.ok()) << query.status();
    const query::Page page{.keys = {query->keys}, .select = query->select};
    node_.Run([&] {
      std::string name;
      const auto keys =
          FindByIndex(replica_->applier.indexes(), page,
                      replica_->applier.applied().index, &replica_->engine,
                      /*view=*/nullptr, &name);
      ASSERT_TRUE(keys.ok() && keys->has_value()) << where;
      EXPECT_EQ(name, "by_f");
      const auto it = replica_->engine.NewIterator(nullptr);
      for (it->Seek("\1k"); it->Valid(); it->Next()) {
        StoredValue held;
        ASSERT_TRUE(DecodeStored(it->value(), &held));
        const Slice key = it->key().substr(1);
        if (held.tombstone || !query->keys.Contains(key)) continue;
        const bool wanted =
            query::Matches(query->select.where, {.key = key,
                                                 .tag = held.tag,
                                                 .is_record = held.is_record,
                                                 .value = held.value});
        const bool found =
            std::binary_search((*keys)->begin(), (*keys)->end(), key);
        EXPECT_TRUE(found || !wanted) << where << ": " << key;
      }
    });
  }

  fakes::TestNode node_{nullptr};
  std::unique_ptr<ApplierRig> replica_;
  std::uint64_t seq_ = 0;
  RandomDraw draw_{1, 1};
};

TEST_F(IndexTest, OnlineBuildStaysConsistentWithConcurrentWrites) {
  for (int i = 0; i < 400; ++i) Change(1500);
  Order(IndexCommand::Kind::kCreate, "by_f", "f");
  int steps = 0;
  for (bool complete = false; !complete; ++steps) {
    Change(1500);
    ExpectSound();
    const query::IndexResult answer = Order(IndexCommand::Kind::kBuild, "by_f");
    ASSERT_EQ(answer.indexes.size(), 1u);
    complete = answer.indexes[0].completed_at != LogIndex{};
  }
  EXPECT_GT(steps, 1);
  for (int i = 0; i < 20; ++i) Change(100);
  ExpectSound();
  for (const char* where :
       {"f = 7", "f = '7'", "f = '07'", "f = ''", "f = 'Oslo'", "f > 'Oslo'",
        "f >= 7 and f < 8", "f <= -7", "f < 'a'", "f in (7, 'Oslo')",
        "f > 7 and other = 1"}) {
    ExpectFinds(where);
  }
  // After a restart, too.
  node_.Run([&] { ASSERT_TRUE(replica_->applier.Load().ok()); });
  Change(100);
  ExpectSound();
  Order(IndexCommand::Kind::kDrop, "by_f");
  EXPECT_TRUE(replica_->applier.indexes().empty());
  node_.Run([&] {
    const auto it = replica_->engine.NewIterator(nullptr);
    it->Seek(kIndexEntryPrefix);
    EXPECT_FALSE(it->Valid() && IsIndexEntryKey(it->key()));
  });
}

TEST_F(IndexTest, IsSkippedIfTooManyMatchesAreOutsideTheQueryRange) {
  Order(IndexCommand::Kind::kCreate, "by_f", "f");
  Order(IndexCommand::Kind::kBuild, "by_f");
  for (std::uint64_t i = 0; i <= query::kMaxExamined;) {
    txn::Batch batch;
    while (batch.ops.size() < 500) {
      batch.ops.push_back({.kind = txn::Op::Kind::kPut,
                           .op = OpId{++i},
                           .key = absl::StrCat("k", i),
                           .value = txn::EncodeRecord({{"f", "7"}}),
                           .is_record = true});
    }
    std::string bytes;
    txn::EncodeBatch(batch, &bytes);
    replica_->Write(OpKind::kBatch, ++seq_, "", bytes);
  }
  const auto query = query::Parse("scan k77* where f = 7");
  ASSERT_TRUE(query.ok()) << query.status();
  node_.Run([&] {
    std::string name;
    const auto keys =
        FindByIndex(replica_->applier.indexes(),
                    {.keys = {query->keys}, .select = query->select},
                    replica_->applier.applied().index, &replica_->engine,
                    /*view=*/nullptr, &name);
    EXPECT_TRUE(keys.ok() && !keys->has_value());
  });
}

TEST_F(IndexTest, RejectsInvalidCreateAndDropCommands) {
  using Status = query::IndexResult::Status;
  EXPECT_EQ(Order(IndexCommand::Kind::kDrop, "by_f").status, Status::kNotFound);
  EXPECT_EQ(Order(IndexCommand::Kind::kCreate, "by_f", "f").status,
            Status::kDone);
  EXPECT_EQ(Order(IndexCommand::Kind::kCreate, "by_f", "f").status,
            Status::kDone);
  EXPECT_EQ(Order(IndexCommand::Kind::kCreate, "by_f", "g").status,
            Status::kSpecConflict);
  for (std::size_t i = 1; i < query::kMaxIndexes; ++i) {
    Order(IndexCommand::Kind::kCreate, absl::StrCat("i", i), "f");
  }
  EXPECT_EQ(Order(IndexCommand::Kind::kCreate, "more", "f").status,
            Status::kTooManyIndexes);
  replica_->Write(OpKind::kTxn, ++seq_, "", "\4 no order");
  EXPECT_EQ(replica_->host.executed.back().second.outcome,
            wire::Outcome::kUnsupported);
}

TEST_F(IndexTest, AuditDetectsMissingAndExtraIndexEntries) {
  Order(IndexCommand::Kind::kCreate, "by_f", "f");
  Order(IndexCommand::Kind::kBuild, "by_f");
  txn::Batch batch{.expects = {},
                   .ops = {{.kind = txn::Op::Kind::kPut,
                            .op = OpId{5},
                            .key = "k1",
                            .value = txn::EncodeRecord({{"f", "Oslo"}}),
                            .is_record = true}}};
  std::string bytes;
  txn::EncodeBatch(batch, &bytes);
  replica_->Write(OpKind::kBatch, ++seq_, "", bytes);
  ExpectSound();
  std::string place;
  MakeIndexEntryKey("by_f", query::IndexKeyOfValue("Oslo") + "k1", &place);
  const auto apply = [&](auto change) {
    storage::WriteBatch writes;
    change(writes);
    ASSERT_TRUE(replica_->engine
                    .Apply(writes, replica_->engine.last_sequence().next(),
                           storage::Durability::kMemory)
                    .ok());
  };
  apply([&](auto& writes) { writes.Delete(place); });
  EXPECT_TRUE(absl::IsInternal(AuditIndexes(&replica_->engine, nullptr)));
  apply([&](auto& writes) {
    writes.Put(place, "");
    writes.Put(place + "0", "");
  });
  EXPECT_TRUE(absl::IsInternal(AuditIndexes(&replica_->engine, nullptr)));
}

}  // namespace
}  // namespace wringer::replica
