import java.io.File;
import kith.sdk.AndroidStorage;
import kith.sdk.SqliteStorageTest;
import kith.sdk.Storage;
import org.junit.runner.RunWith;
import org.robolectric.RobolectricTestRunner;
import org.robolectric.annotation.Config;

/** Runs the storage tests against the database classes of Android 8.0. */
@RunWith(RobolectricTestRunner.class)
@Config(sdk = 26, manifest = Config.NONE)
public class AndroidStorageTest extends SqliteStorageTest {
  @Override
  public Storage open(File file, long maxBytes) {
    return new AndroidStorage(file, maxBytes);
  }
}
