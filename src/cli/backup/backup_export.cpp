// inkmesh export FOLDER CHANNEL: takes one drawing or document out of a backup, in the format that `inkmesh import` reads.
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "access/file_strokes.h"
#include "base/text.h"
#include "cli/admin/listing.h"
#include "cli/backup/backup_folder.h"
#include "cli/common/commands.h"
#include "cli/common/target.h"
#include "cli/drawings/document.h"
#include "cli/formats/drawing_file.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "services/yjs/combine.h"
#include "services/yjs/outline.h"
#include "services/yjs/stroke_data.h"
#include "wire/client_codec.h"

namespace inkmesh::cli {
namespace {

/// What a backup has of a channel. `visit` gets each entry.
struct StoredLog {
  StoredLog(store::StoreFile& file, const Channel& channel, const std::function<void(const StrokePtr&)>& visit) {
    file.read(channel, [&](const StrokePtr& stroke) {
      is_empty = false;
      has_lost = has_lost || core::is_lost(*stroke);
      visit(stroke);
    });
  }

  bool is_empty = true;
  bool has_lost = false;
};

/// Leaves out what a node would withhold: strokes that are removed permanently, and duplicates of compacted strokes.
class StoredDrawing {
 public:
  void take(const Stroke& stroke) {
    drawing_.take(slice_object(wire::encode_stroke(stroke)).value());
    if (stroke.removes != nullptr) core::add_forgotten(*stroke.removes, forgotten_);
    if (stroke.gap != nullptr)
      ops_.insert(ops_.end(), stroke.gap->ops.entries().begin(), stroke.gap->ops.entries().end());
  }

  PaintedStrokes take_painted() {
    const RangeSet compacted(std::exchange(ops_, {}));
    return drawing_.take_painted(nullptr, [&](const DrawnStroke& stroke) {
      return core::is_forgotten(forgotten_, stroke.origin, stroke.seq) || compacted.has(stroke.client, stroke.op);
    });
  }

 private:
  Drawing drawing_;
  RangeSet forgotten_;
  RangeSet::Entries ops_;
};

/// Without those that were removed, which the backup may still have.
std::map<Op, StrokePtr> parts_of(store::StoreFile& file, const Channel& channel) {
  Strokes strokes;
  RangeSet forgotten;
  file.read(channel, [&](const StrokePtr& stroke) {
    if (stroke->removes != nullptr) core::add_forgotten(*stroke->removes, forgotten);
    if (!stroke->data.empty()) strokes.push_back(stroke);
  });
  std::map<Op, StrokePtr> parts;
  for (const StrokePtr& part : strokes) {
    if (!core::is_forgotten(forgotten, part->origin, part->seq)) parts.emplace(part->op, part);
  }
  return parts;
}

/// Not every text that looks like the name of a file is one, so a missing file counts only if the last run `was_interrupted`.
WholeDrawing drawing_in(store::StoreFile& file, const Channel& channel, PaintedStrokes strokes, bool is_complete,
                        bool was_interrupted) {
  WholeDrawing drawing;
  drawing.strokes = std::move(strokes);
  drawing.complete = is_complete;
  // An import recognizes its input by a hash. With the current time in it, a repeated restore would draw everything twice.
  drawing.time_s = static_cast<std::int64_t>(drawing.strokes.last_ts() / 1'000'000);
  for (const std::string& name : names_of_files(drawing.strokes)) {
    const std::map<Op, StrokePtr> parts = parts_of(file, file_channel(channel, name));
    if (auto content = access::file_of(parts)) {
      drawing.files.add({name, std::move(content->type), std::move(content->bytes)});
    } else if (!parts.empty() || was_interrupted) {
      drawing.complete = false;
    }
  }
  return drawing;
}

class StoredDocument {
 public:
  void take(const Stroke& stroke) {
    auto taken = collector_.take(stroke.data, stroke.origin, stroke.seq, 0);
    if (taken.outcome == yjs::UpdateCollector::Outcome::update &&
        std::holds_alternative<yjs::Outline>(yjs::outline_of(taken.update, SIZE_MAX)))
      updates_.push_back(std::make_shared<const std::string>(std::move(taken.update)));
  }

  /// The rules of the room into which it is imported decide about deleted content.
  std::string as_one_update() const {
    yjs::Selection everything;
    everything.keeps_deleted = true;
    return std::move(yjs::combine(updates_, everything).at(0));
  }

 private:
  yjs::UpdateCollector collector_{SIZE_MAX};
  std::vector<SharedBytes> updates_;
};

int export_from_backup(BackupFolder& folder, const ExportArguments& arguments, Console& console) {
  const bool is_room = !arguments.room.empty();
  const std::string name = is_room ? "the room " + arguments.room : arguments.channel;
  if (folder.file().is_deleted(arguments.channel))
    throw std::runtime_error(name +
                             " was deleted before the last run of this backup. Use an older generation of the folder");
  StoredDocument document;
  StoredDrawing stored;
  const StoredLog log(folder.file(), is_room ? document_channel(arguments.channel) : arguments.channel,
                      [&](const StrokePtr& stroke) { is_room ? document.take(*stroke) : stored.take(*stroke); });
  const TimeUs complete_us = folder.manifest().complete_us;
  if (log.is_empty) {
    console.warn("the backup has nothing of " + name +
                 ". Is the name right? The board plan is the channel drawing_plan, and the room plan is yjs/plan");
    if (complete_us != 0 && folder.manifest().began_us == complete_us) return kUnused;
    console.warn("the last run of this backup was incomplete, so it may also have missed " + name);
    return kFailed;
  }
  bool is_complete = complete_us != 0 && !log.has_lost;
  std::optional<DrawingFile> output;
  if (!arguments.output.empty()) output.emplace(arguments.output);
  std::string content;
  if (is_room) {
    const std::string update = document.as_one_update();
    output ? output->save(update) : print_flushed(update);
    content = size_text(update.size());
  } else {
    const WholeDrawing drawing = drawing_in(folder.file(), arguments.channel, stored.take_painted(), is_complete,
                                            folder.manifest().began_us != complete_us);
    if (drawing.strokes.empty())
      console.warn(name + " was cleared before the last run of this backup. An older generation may have its strokes");
    output ? output->save(arguments.channel, drawing) : write_drawing(stdout, arguments.channel, drawing);
    content = content_of(drawing);
    is_complete = drawing.complete;
  }
  console.say("wrote " + content + " of " + name +
              (complete_us != 0 ? " from the backup of " + backup_time_text(complete_us) : ""));
  if (is_complete) return kOk;
  console.warn("STROKES OR FILES MAY BE MISSING in this copy, because the backup does not have all of it");
  return kFailed;
}

}  // namespace

int run_export_from_any(const ExportArguments& arguments) {
  // A URL needs no scheme, so `backup` could be a host as well as a folder.
  std::error_code is_no_path;
  const std::string& source = arguments.url;
  const bool is_backup = !source.empty() && !is_cluster_folder(source) &&
                         (starts_with(source, "/") || starts_with(source, ".") ||
                          std::filesystem::exists(source + "/data.mdb", is_no_path));
  if (!is_backup) return run_export(with_target(arguments, kReads));
  if (!arguments.room.empty()) require_output_for_document(arguments);
  Console console("export", arguments.quiet);
  BackupFolder folder(source, BackupFolder::Use::read, console);
  try {
    return export_from_backup(folder, arguments, console);
  } catch (const store::StoreError& error) {
    throw std::runtime_error(folder.explain(error));
  }
}

}  // namespace inkmesh::cli
