// The part of a scenario, or of a run, that only the system under test knows:
// a struct of any type, which is copied and compared by value.
#ifndef WR_SIM_SCENARIO_SYSTEM_DATA_H_
#define WR_SIM_SCENARIO_SYSTEM_DATA_H_

#include <concepts>
#include <memory>

#include "engine/base/check.h"

namespace wringer::sim {

// An empty object stands for a default-constructed struct. All uses of one
// object must name the same type. References to the struct stay valid when a
// value is assigned to the object.
class SystemData {
 public:
  SystemData() = default;
  SystemData(const SystemData& other)
      : box_(other.box_ ? other.box_->Copy() : nullptr) {}
  SystemData(SystemData&&) noexcept = default;
  SystemData& operator=(const SystemData& other) {
    if (this == &other) return *this;
    if (box_ && (!other.box_ || other.box_->type == box_->type)) {
      box_->Assign(other.box_.get());
    } else {
      box_ = other.box_ ? other.box_->Copy() : nullptr;
    }
    return *this;
  }

  template <typename T>
  const T& As() const {
    return TypedBox<T>::ValueIn(box_.get());
  }
  template <typename T>
  T& As() {
    if (!box_) box_ = std::make_unique<TypedBox<T>>();
    WR_CHECK(box_->type == &TypedBox<T>::kType);
    return static_cast<TypedBox<T>&>(*box_).value;
  }

  // Values of a type without operator== always compare unequal.
  bool operator==(const SystemData& other) const {
    if (!box_) return !other.box_ || other.box_->Equals(nullptr);
    return (!other.box_ || other.box_->type == box_->type) &&
           box_->Equals(other.box_.get());
  }

 private:
  struct Box {
    explicit Box(const void* type_id) : type(type_id) {}
    virtual ~Box() = default;
    virtual std::unique_ptr<Box> Copy() const = 0;
    // `other` has the same type, or is null.
    virtual void Assign(const Box* other) = 0;
    virtual bool Equals(const Box* other) const = 0;
    const void* const type;
  };

  template <typename T>
  struct TypedBox final : Box {
    TypedBox() : Box(&kType) {}
    static const T& ValueIn(const Box* box) {
      if (box == nullptr) {
        static const T kDefault{};
        return kDefault;
      }
      WR_CHECK(box->type == &kType);
      return static_cast<const TypedBox*>(box)->value;
    }
    std::unique_ptr<Box> Copy() const override {
      return std::make_unique<TypedBox>(*this);
    }
    void Assign(const Box* other) override { value = ValueIn(other); }
    bool Equals([[maybe_unused]] const Box* other) const override {
      if constexpr (std::equality_comparable<T>) return value == ValueIn(other);
      return false;
    }
    static constexpr char kType = 0;  // its address identifies T
    T value{};
  };

  std::unique_ptr<Box> box_;
};

// A step in the path of a Field (engine/settings/codecs.h), after the
// SystemData:
//
//   SubTable<&Scenario::system_data, kAs<MySpec>, &MySpec::cache>("cache",
//   CacheTable)
template <typename T>
struct SystemDataAs {
  auto& operator()(auto& part) const { return part.template As<T>(); }
};
template <typename T>
inline constexpr SystemDataAs<T> kAs{};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SYSTEM_DATA_H_
