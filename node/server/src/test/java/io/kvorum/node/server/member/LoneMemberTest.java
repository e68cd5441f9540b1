package io.kvorum.node.server.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.server.config.MemberConfig;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The member `a` was first started at `http://first:1`, and its data has it at `http://now:1`.
final class LoneMemberTest {

  private static final long ID = InitialCluster.parse("a=http://first:1", "token").memberId("a");

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          another cluster            | never   | a=http://a:1,b=http://b:1,c=http://c:1 | true
          a cluster without its name | never   | b=http://b:1,c=http://c:1              | true
          its URL is another's       | never   | a=http://a:1,b=http://now:1            | true
          it is about to grow        | never   | a=http://now:1,b=http://b:1            | false
          it was renamed             | never   | old=http://now:1,b=http://b:1          | false
          it turns TLS on            | never   | a=https://now:1,b=https://b:1          | false
          its URL was updated        | never   | a=http://first:1,b=http://b:1          | false
          it has moved               | never   | a=http://a:1,a=http://a:2              | false
          it has grown               | present | a=http://a:1,b=http://b:1              | false
          it has shrunk              | removed | a=http://a:1,b=http://b:1              | false
          """)
  void listOfAnotherCluster_stopsOnlyAMemberThatWasAlwaysAlone(
      String situation, String other, String list, boolean stops) {
    var members = new TreeMap<MemberId, MemberRecord>();
    var removed = new TreeSet<MemberId>();
    members.put(new MemberId(ID), member(ID, "http://now:1"));
    if (other.equals("present")) {
      members.put(new MemberId(2), member(2, "http://other:1"));
    } else if (other.equals("removed")) {
      removed.add(new MemberId(2));
    }
    var objection =
        LoneMember.objection(
            new MemberConfig.Identity(1, ID, "a"),
            new Cluster(members, removed, "3.6"),
            InitialCluster.parse(list, "token").initialMembers());
    assertThat(objection.isPresent()).as(situation).isEqualTo(stops);
  }

  private static MemberRecord member(long id, String url) {
    return new MemberRecord(
        new MemberId(id), List.of(url), false, MemberRecord.Attributes.UNPUBLISHED);
  }
}
